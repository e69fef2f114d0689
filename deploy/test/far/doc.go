// Package far puts distance between programs of one machine. Their packets pass through TUN devices, and are delayed and
// sometimes lost on the way, so they meet the kernel's real TCP. It needs Linux, root and iproute2, but no netem.
package far
