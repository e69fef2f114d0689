package kube

// BeginWatch leaves a collection as a watch does that has listed nothing, and has had no event yet.
func (c *Collection[T]) BeginWatch() {
	c.change(func() { c.objects, c.current = map[string]T{}, true })
}
