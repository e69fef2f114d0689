package workflow

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/cwl"
	"starling/api/ivoa"
)

func TestPromise11WhatAnEngineCannotDoIsRefused(t *testing.T) {
	for _, c := range []struct{ engine, feature, option, why string }{
		{nameCWLToolTES, cwl.InplaceUpdate, "", ""},
		{nameToil, cwl.InplaceUpdate, "", "use the engine cwltool"},
		{"", "ResourceRequirment", "", "spelling"},
		{"", "cwltool:Loop", "", "--enable-ext"},
		{"", "cwltool:Loop", "--enable-ext", ""},
		{nameCWLToolTES, "cwltool:CUDARequirement", "--enable-ext", "GPUs"},
	} {
		w := &ivoa.Workflow{Type: "CWL", Engine: c.engine, Needs: ivoa.WorkflowNeeds{Features: []string{c.feature}}, EngineParameters: map[string]string{c.option: ""}}
		if _, err := Choose(Known(), w); c.why == "" {
			assert.NoError(t, err, c)
		} else {
			assert.ErrorContains(t, err, c.why)
		}
	}
}

func TestDataComeToTheEngineOnceIfNoSiteRunsTheHintedImage(t *testing.T) {
	for _, runs := range []bool{true, false} {
		w := &ivoa.Workflow{Type: "CWL", Needs: ivoa.WorkflowNeeds{HintedImages: []string{"dp3"}, Data: []ivoa.Location{ivoa.ParseLocation("starling://a/s/1.ms/")}}}
		req := &ivoa.ExecutionRequest{Components: ivoa.Components{Executable: w}}
		PlaceData(req, func(string) bool { return runs })
		PlaceData(req, func(string) bool { return !runs }) // at a peer
		e, err := Choose(Known(), w)
		assert.NoError(t, err)
		assert.Equal(t, runs, e.SendsSteps())
		assert.Len(t, req.Data, map[bool]int{false: 1}[runs])
	}
}
