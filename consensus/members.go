package consensus

// living finds out which servers are alive, as of now. Of a node that came back as
// another server the one that it was is dead.
func (r *core) living() func(Server) bool {
	if r.members == nil {
		return func(Server) bool { return true }
	}
	found := make(map[string]Member)
	for _, m := range r.members() {
		found[m.Node] = m
	}
	return func(s Server) bool { return s.ID == r.id || found[s.Node].Is(s) }
}
