// Package datalink finds data of the virtual observatory's archives. A row of ObsCore, an identifier
// (IVOID) or a publisher's one leads to a table of links (DataLink), and that to the files. Where a
// session needs a part of the data only, the archive's service for cutouts (SODA) makes it: when it
// is fetched, or during the look-up if the service only runs jobs.
package datalink
