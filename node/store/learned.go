package store

import "starling/scheduling/bandwidth"

// PutLearned stores what is learned of how fast data come from a source, and forgets
// of another, "" for none.
func (tx siteRows) PutLearned(l bandwidth.Learned, forgotten string) error {
	if err := tx.put(bucketLearned, []byte(l.Source), l); err != nil || forgotten == "" {
		return err
	}
	return tx.ForgetLearned([]string{forgotten})
}

// ForgetLearned forgets what is learned of sources.
func (tx siteRows) ForgetLearned(sources []string) error {
	for _, source := range sources {
		if err := tx.Bucket(bucketLearned).Delete([]byte(source)); err != nil {
			return err
		}
	}
	return nil
}

// Learned reads what is learned of all sources.
func (tx siteRows) Learned() ([]bandwidth.Learned, error) {
	var all []bandwidth.Learned
	err := each(tx.rows, bucketLearned, func(l *bandwidth.Learned) { all = append(all, *l) })
	return all, err
}
