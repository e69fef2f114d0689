// Package cwl reads as much of the Common Workflow Language as is needed before a run is accepted: what a
// workflow requires, and whether its parameters fit its inputs. What it can't read it leaves to the engine.
package cwl
