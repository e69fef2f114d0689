// Command generated asks for a session and executes it, with a client that was
// generated from openapi.yaml and nothing else. The test that runs it puts that
// client beside this file. Usage: generated URL
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

const kind = "urn:starling:executable:sequence-1.0"

func main() {
	log.SetFlags(0)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	user, executor := client(os.Args[1], "alice"), client(os.Args[1], "robot")

	registered := must(executor.RegisterWithResponse(ctx, Registration{Name: "generated", Kinds: []string{kind}, Capacity: Capacity{Cores: ptr(1), Memory: ptr(1), Storage: ptr(1)}}))
	me := want(registered.JSON201, registered.Body).Uuid

	var executable Executable
	check(executable.FromSequence(Sequence{Kind: kind, Actions: &[]map[string]any{{"target": "M31"}}}))
	asked := must(user.AskWithResponse(ctx, nil, ExecutionRequest{Executable: &executable}))
	offers := want(want(asked.JSON200, asked.Body).Offers, asked.Body)
	session := *want((*offers)[0].Meta, asked.Body).Uuid
	accept := Update{Kind: UriEnumValueUpdate, Path: "/phase", Value: "ACCEPTED"}
	accepted := must(user.UpdateSessionWithResponse(ctx, session, nil, accept))
	want(accepted.JSON200, accepted.Body)

	polled := must(executor.DespatchWithResponse(ctx, me, &DespatchParams{Wait: ptr("30s")}, Poll{Holding: &[]UUID{}}))
	work := want(polled.JSON200, polled.Body)
	reported := must(executor.ReportWithResponse(ctx, work.HistoryRef, nil, Updates{Fence: work.Fence, Updates: []ReportedUpdate{
		{Key: "1", Type: "action-started", Action: &work.Sequence[0].Id, Time: time.Now()},
	}}))
	if n := want(reported.JSON200, reported.Body).Accepted; n != 1 {
		log.Fatalf("%d updates were accepted", n)
	}
	image := "SIMPLE"
	sent := must(executor.SendFileWithBodyWithResponse(ctx, work.HistoryRef, "m31.fits", &SendFileParams{Fence: work.Fence}, "application/octet-stream", strings.NewReader(image)))
	want(sent.JSON200, sent.Body)
	completed := must(executor.CompleteWithResponse(ctx, work.HistoryRef, Completion{
		Fence: work.Fence, Key: "end", Time: time.Now(), Outcome: "COMPLETED",
		Resources: &[]UsedResource{{Name: "core-seconds", Amount: "12.5", Unit: ptr("s")}},
		Files:     &[]File{{Name: "m31.fits", Bytes: ptr(len(image))}},
	}))
	want(completed.JSON200, completed.Body)

	ended := must(user.GetSessionWithResponse(ctx, session))
	fmt.Println(want(ended.JSON200, ended.Body).Phase)
}

// client speaks to the node with somebody's token.
func client(url, token string) *ClientWithResponses {
	return must(NewClientWithResponses(url, WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	})))
}

// want is a part of an answer that the document promises.
func want[T any](part *T, body []byte) *T {
	if part == nil {
		log.Fatalf("not what the document says: %s", body)
	}
	return part
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func ptr[T any](value T) *T { return &value }
