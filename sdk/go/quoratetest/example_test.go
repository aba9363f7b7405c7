package quoratetest_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"

	"quorate.example/quorate"
	"quorate.example/quorate/quoratetest"
)

func ExampleProtect() {
	handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		caller, found := quorate.CallerFrom(r.Context())
		fmt.Printf("%t %q %q\n", found, caller, quorate.TokenFrom(r.Context()))
	})

	for _, caller := range []*quorate.Caller{{}, {Subject: "ada", Scopes: []string{"read"}}, nil} {
		protect := quoratetest.Protect(caller)
		protect(handler).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/items/7", nil))
	}

	// Output:
	// true {"test-user" "user" "test-client" [] [] ""} "test-token"
	// true {"ada" "user" "test-client" ["read"] [] ""} "test-token"
	// false {"" "" "" [] [] ""} ""
}
