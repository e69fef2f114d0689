package ivoa

import "errors"

// ItemList has the items of an ArrayTiming, which may be too many for a request.
type ItemList struct {
	Each []string `json:"each,omitempty"`
	// Inputs and Sources have a list for each of the timing's.
	Inputs      [][]string `json:"inputs,omitempty"`
	Sources     [][]string `json:"sources,omitempty"`
	ItemSources []string   `json:"itemSources,omitempty"`
	Values      []string   `json:"values,omitempty"`
	GroupEnds   []int64    `json:"groupEnds,omitempty"`
}

// ItemListName is what an ItemList is called among uploads.
const ItemListName = "items.json"

// MaxItemListBytes bounds an ItemList as JSON.
const MaxItemListBytes = 64 << 20

// Count returns the number of items.
func (l ItemList) Count() int {
	n := len(l.Each) + len(l.Values)
	for _, lists := range [][][]string{l.Inputs, l.Sources} {
		for _, items := range lists {
			n += len(items)
		}
	}
	return n
}

// Items returns the items of a timing, without copying them.
func (t *ArrayTiming) Items() ItemList {
	l := ItemList{ItemSources: t.ItemSources, Values: t.Values, GroupEnds: t.GroupEnds}
	if t.Each != nil {
		l.Each = t.Each.Items
	}
	for _, in := range t.Inputs {
		l.Inputs = append(l.Inputs, in.Items)
	}
	for _, in := range t.Sources {
		l.Sources = append(l.Sources, in.Items)
	}
	return l
}

// SetItems is the inverse of Items. It takes the place of t.ItemList.
func (t *ArrayTiming) SetItems(l ItemList) error {
	if len(l.Inputs) != len(t.Inputs) || len(l.Sources) != len(t.Sources) || t.Each == nil && len(l.Each) > 0 {
		return errors.New("the list must have the same each, inputs and sources as the timing")
	}
	t.ItemList = Location{}
	t.ItemSources = l.ItemSources
	t.Values, t.GroupEnds = l.Values, l.GroupEnds
	if t.Each != nil {
		t.Each.Items = l.Each
	}
	for i, items := range l.Inputs {
		t.Inputs[i].Items = items
	}
	for i, items := range l.Sources {
		t.Sources[i].Items = items
	}
	return nil
}
