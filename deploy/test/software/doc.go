// Package software runs the installer of requirements with one table of cases, on the layouts of Python that sites have.
package software
