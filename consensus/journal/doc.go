// Package journal makes the transactions of a bbolt file durable with one flush instead of two
// that wait for scattered pages.
//
// What a transaction has changed is first appended to a journal beside the file, and flushed.
// Then bbolt writes its pages, which the kernel brings to the disk when it likes. Now and then a
// checkpoint has it do so, and the journal begins anew in its other file.
//
// After a crash the file may hold any part of what was written since the last checkpoint. All of
// that checkpoint is still there: a read transaction kept bbolt from using its pages again. So the
// file is taken back to it, and what the journal has is done again, in one transaction.
// A checkpoint stores bbolt's list of free pages, so that opening needs no walk through the file. The
// transactions between two checkpoints don't: the list can be far larger than their changes.
//
// A torn last record is left out. A journal with any other fault is refused (ErrBroken).
//
// A program that knows nothing of journals reads the file as it is after a clean end, and also
// after a crash of the process alone, unless that was killed while it did the journal's changes again.
// What it writes then counts more than a journal that is left.
package journal
