// Package rucio finds, brings and keeps data with Rucio, the catalogue of files and copies of SKA's
// data and of many other experiments.
//
// Data have a scope and a name, and are a file, or a dataset or container of files. Copies lie on
// storage elements (RSEs). A rule says how many copies there are to be, where and how long; Rucio
// makes the copies and deletes those that no rule wants.
package rucio
