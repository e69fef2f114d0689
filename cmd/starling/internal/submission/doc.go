// Package submission has the flags that run, offers, sbatch and their like share, and submits the job that they
// describe. It reads job scripts, request files and workflows; package request builds the document, and package
// upload sends the files.
package submission
