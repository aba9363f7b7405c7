package check

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fakeNodes records the host of each request. The host "a" hangs.
type fakeNodes struct {
	hosts string
}

func (n *fakeNodes) RoundTrip(request *http.Request) (*http.Response, error) {
	n.hosts += request.URL.Host
	if request.URL.Host != "a" {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}

	<-request.Context().Done()
	return nil, request.Context().Err()
}

func TestHangingNodeIsAvoidedAndTriedAgainLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes fakeNodes
		var log strings.Builder
		pool := pool{
			transport: &nodes,
			timeout:   2 * time.Second,
			logger:    slog.New(slog.NewTextHandler(&log, nil)),
			nodes:     []*node{{url: "fake://a"}, {url: "fake://b"}, {url: "fake://c"}},
		}

		for range 6 {
			pool.ask(t.Context(), "/", http.Header{}, func(*Reply) bool { return true })
			time.Sleep(time.Second)
		}

		if want := "ab" + "cbcb" + "ac"; nodes.hosts != want {
			t.Errorf("got %s, want %s", nodes.hosts, want)
		}
		if strings.Count(log.String(), "node failed") != 1 {
			t.Errorf("want one warning, got %s", &log)
		}
	})
}
