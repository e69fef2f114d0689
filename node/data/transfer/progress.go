package transfer

// Progress counts the bytes of a transfer. It must be safe for concurrent use.
type Progress interface {
	// Add counts bytes that have moved.
	Add(bytes int64)
	// Skip counts bytes that the receiver has already; a negative number, those that it has lost.
	Skip(bytes int64)
}

// NoProgress counts nothing.
type NoProgress struct{}

// Add implements Progress.
func (NoProgress) Add(int64) {}

// Skip implements Progress.
func (NoProgress) Skip(int64) {}

// Position reports to a Progress how much of one file the receiver has. It is for one goroutine at a time, and nil reports nothing.
type Position struct {
	Progress Progress
	at       int64
}

// Move notes that the bytes up to an offset have been sent.
func (p *Position) Move(offset int64) {
	if p != nil {
		p.Progress.Add(offset - p.at)
		p.at = offset
	}
}

// Jump notes that the transfer goes on at an offset.
func (p *Position) Jump(offset int64) {
	if p != nil {
		p.Progress.Skip(offset - p.at)
		p.at = offset
	}
}
