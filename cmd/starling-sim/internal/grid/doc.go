// Package grid replays the log of a computing grid in virtual time, to compare a federation with sites that work alone
// and with one central queue.
//
// The product's code makes the decisions: scheduling.Site.Offer and scheduling.Schedule at every site,
// shortlist.Choose on encoded digests, placement.Rank and placement.Move. This package models what surrounds them:
// users who accept the best offer at once, executors that poll without delay, gossip (gossip.go), the loop in which a
// site hands over its waiting jobs (move.go), and the ledger's reports of usage (usage.go). A result depends only on
// the log and the options.
package grid
