// Package drills follows the operator's procedures in real processes, on one, two and three sites that `starling init` has
// made (promise 27). Each site has its own operator, who types the commands of the manual's pages into a shell.
// The simulation repeats and combines the procedures in virtual time.
package drills
