package costs

import (
	"encoding/json/v2"
	"fmt"
)

// Source returns the configuration as JSON, for the record.
func (m *Models) Source() ([]byte, error) {
	return json.Marshal(m.config, json.Deterministic(true), json.OmitZeroStructFields(true))
}

// Parse compiles what Source has written.
func Parse(source []byte) (*Models, error) {
	var config Config
	if err := json.Unmarshal(source, &config, json.RejectUnknownMembers(true)); err != nil {
		return nil, fmt.Errorf("read a tariff: %w", err)
	}
	return New(config)
}
