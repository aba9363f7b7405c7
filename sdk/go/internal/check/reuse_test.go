package check

import (
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

func at(monotonicMs, wallMs int64) moment {
	return moment{monotonic: time.UnixMilli(monotonicMs), wall: time.UnixMilli(wallMs)}
}

func requestWith(token int) Request {
	return Request{Target: "/items", Header: http.Header{"Authorization": {"Bearer " + strconv.Itoa(token)}}}
}

func offer(permits *reusablePermits, token, scopeBytes int) {
	request := requestWith(token)
	header := http.Header{reuseHeader: {"500"}, "X-Auth-Scope": {strings.Repeat("a", scopeBytes)}}
	permits.keep(request, request.Header, &Reply{Status: http.StatusOK, Header: header}, at(0, 0))
}

func reuses(permits *reusablePermits, token int, now moment) bool {
	request := requestWith(token)
	return permits.find(request, request.Header, now) != nil
}

func TestBothClocksLimitAPermit(t *testing.T) {
	cases := map[moment]bool{at(499, 499): true, at(500, 0): false, at(0, 500): false, at(-1, 0): false, at(0, -1): false}

	for now, want := range cases {
		permits := &reusablePermits{}
		offer(permits, 0, 1)

		if reuses(permits, 0, now) != want {
			t.Errorf("at %v, reuse is not %v", now, want)
		}
	}
}

func TestAPermitIsForOneScheme(t *testing.T) {
	permits := &reusablePermits{}
	offer(permits, 0, 1)

	request := requestWith(0)
	request.Header.Set("X-Forwarded-Proto", "https")
	if permits.find(request, request.Header, at(0, 0)) != nil {
		t.Error("the permit is reused")
	}
}

func TestEntriesAndBytesAreLimited(t *testing.T) {
	for capacity, scopeBytes := range map[int]int{10_000: 1, 255: 32_768} {
		permits := &reusablePermits{}

		var requests sync.WaitGroup
		for token := range 2 * capacity {
			requests.Go(func() { offer(permits, token, scopeBytes) })
		}
		requests.Wait()

		if len(permits.entries) != capacity {
			t.Errorf("got %d entries, want %d", len(permits.entries), capacity)
		}
	}
}

func TestAReplacedPermitFreesItsBytes(t *testing.T) {
	permits := &reusablePermits{}
	offer(permits, 1, 1)
	for range 300 {
		offer(permits, 0, 32_768)
	}

	if !reuses(permits, 1, at(0, 0)) {
		t.Error("the other permit was dropped")
	}
}
