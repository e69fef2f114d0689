// Package software finds the images of programs that users know by name: ska:wsclean@3.4. The
// services that know them are SRCNet's software discovery, which speaks TAP, and the image
// discovery API that it replaces.
//
// A [Finder] asks them, for a short time only, since a user waits for offers meanwhile. What a
// service says is kept for a while. When it is down, the last that it said is used and called so.
package software
