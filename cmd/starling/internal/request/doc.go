// Package request builds the request document of a job, from a file or from the values of flags.
package request
