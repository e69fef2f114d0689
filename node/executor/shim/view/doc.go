// Package view gives a program that runs without a sandbox a mount namespace in which its
// directories are at the usual paths, such as /session and /input. It also prepares the namespaces
// in which root starts a sandbox: see [Unroot].
//
// Go can't run code between fork and exec, so the shim starts this executable again, as
// `shim enter …`, to make the mounts and exec the program. Initialising all packages of starling
// takes 30 ms, several times as long as the rest. So the command runs in this package's init
// function, before the others have their turn.
//
// Go initialises packages in the order of their import paths, each after its imports, and nearly
// all others wait for package unicode. This package must therefore not import unicode, even
// indirectly: no fmt, strings, path/filepath or x/sys/unix. A test in package process checks that.
package view
