package accounting

// Size is what an attempt occupies while it runs. With it, other sites count running work against its owner's share.
type Size struct {
	Cores  int64 `json:"cores,omitzero"`
	Memory int64 `json:"memory,omitzero"` // GiB
	GPUs   int64 `json:"gpus,omitzero"`
}

// sizesSince is the version of commands that carry a Size. It is left out while a node doesn't know it.
const sizesSince = 5

func (s Size) validate(subject string) error {
	const most = 1 << 48
	return check(min(s.Cores, s.Memory, s.GPUs) >= 0 && max(s.Cores, s.Memory, s.GPUs) <= most, subject, "its size is out of range")
}
