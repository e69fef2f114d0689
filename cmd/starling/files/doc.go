// Package files has the commands for homes and stores: ls, cp and rm.
package files
