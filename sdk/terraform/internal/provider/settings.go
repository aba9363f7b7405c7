package provider

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/rest"
)

const defaultURL = "http://127.0.0.1:8080/am"

// settings is the provider block. It has no secret, because a saved plan contains the block.
type settings struct {
	SourceName        types.String `tfsdk:"source_name"`
	URL               types.String `tfsdk:"url"`
	FallbackURLs      types.List   `tfsdk:"fallback_urls"`
	Realm             types.String `tfsdk:"realm"`
	LoginRealm        types.String `tfsdk:"login_realm"`
	User              types.String `tfsdk:"user"`
	PasswordFile      types.String `tfsdk:"password_file"`
	WorkloadTokenFile types.String `tfsdk:"workload_token_file"`
	CAFile            types.String `tfsdk:"ca_file"`
	CertFile          types.String `tfsdk:"cert_file"`
	KeyFile           types.String `tfsdk:"key_file"`
	Plaintext         types.Bool   `tfsdk:"plaintext"`
	Confirm           types.List   `tfsdk:"confirm"`
}

var settingsSchema = schema.Schema{
	MarkdownDescription: "Manages the APIs, clients, groups, teams, workload issuers and restrictions of one realm of Quorate.\n\n" +
		"It signs in with the first of these: `user` or `password_file`; `QUORATE_ACCESS_TOKEN`; `workload_token_file` or " +
		"`QUORATE_WORKLOAD_TOKEN`; `QUORATE_ADMIN_PASSWORD`; the token of a job in GitHub Actions.",
	Attributes: map[string]schema.Attribute{
		"source_name": schema.StringAttribute{
			MarkdownDescription: "Name of this state. The server tracks its objects under the source `terraform:NAME`. Give each state its own.",
			Required:            true,
			Validators:          []validator.String{stringvalidator.LengthAtLeast(1)},
		},
		"url": optionalText("URL of the service, with its context path unless that is `/am`. The default is `QUORATE_URL`, or `" + defaultURL + "`."),
		"fallback_urls": optionalList(
			"URLs of further nodes, which are tried in turn when one fails. The default is `QUORATE_FALLBACK_URLS`, separated by commas.",
		),
		"realm":               optionalText("Realm of the objects. The default is that of the login. Changing it replaces all objects."),
		"login_realm":         optionalText("Realm of the user or the workload. The default is `QUORATE_LOGIN_REALM`, or `/`."),
		"user":                optionalText("User to log in as with a password. The default is `amAdmin`."),
		"password_file":       optionalText("File with the password. The default is the value of `QUORATE_ADMIN_PASSWORD`."),
		"workload_token_file": optionalText("File with a platform's token, in place of a password. The default is `QUORATE_WORKLOAD_TOKEN_FILE`."),
		"ca_file":             optionalText("PEM file with CAs to trust instead of the system's. The default is `QUORATE_CA`."),
		"cert_file":           optionalText("PEM file with a client certificate.", stringvalidator.AlsoRequires(path.MatchRoot("key_file"))),
		"key_file":            optionalText("PEM file with its key.", stringvalidator.AlsoRequires(path.MatchRoot("cert_file"))),
		"plaintext":           schema.BoolAttribute{MarkdownDescription: "Whether plain HTTP to another machine is allowed.", Optional: true},
		"confirm": optionalList(
			"Names of the objects whose changes are confirmed, besides those in `QUORATE_CONFIRM`, which are separated by commas. Set it for one run only.",
		),
	},
}

func optionalText(description string, validators ...validator.String) schema.Attribute {
	return schema.StringAttribute{MarkdownDescription: description, Optional: true, Validators: validators}
}

func optionalList(description string) schema.Attribute {
	return schema.ListAttribute{MarkdownDescription: description, Optional: true, ElementType: types.StringType}
}

func (s settings) connection() (rest.Settings, error) {
	fallbacks := texts(s.FallbackURLs.Elements())
	if s.FallbackURLs.IsNull() {
		fallbacks = listVariable("QUORATE_FALLBACK_URLS")
	}

	credentials, err := s.credentials()

	return rest.Settings{
		URLs:            append([]string{cmp.Or(s.URL.ValueString(), variable("QUORATE_URL"), defaultURL)}, fallbacks...),
		LoginRealm:      s.loginRealm(),
		Credentials:     credentials,
		CAFile:          cmp.Or(s.CAFile.ValueString(), variable("QUORATE_CA")),
		CertificateFile: s.CertFile.ValueString(),
		KeyFile:         s.KeyFile.ValueString(),
		AllowsPlaintext: s.Plaintext.ValueBool(),
	}, err
}

// credentials selects them in the same order as the command does.
func (s settings) credentials() (rest.Credentials, error) {
	tokenFile := cmp.Or(s.WorkloadTokenFile.ValueString(), variable("QUORATE_WORKLOAD_TOKEN_FILE"))
	gitHubURL, gitHubToken := variable("ACTIONS_ID_TOKEN_REQUEST_URL"), variable("ACTIONS_ID_TOKEN_REQUEST_TOKEN")

	switch {
	case s.User.ValueString() != "" || s.PasswordFile.ValueString() != "":
		return s.password()
	case variable("QUORATE_ACCESS_TOKEN") != "":
		return rest.AccessToken(variable("QUORATE_ACCESS_TOKEN")), nil
	case tokenFile != "":
		return rest.WorkloadFromFile(tokenFile), nil
	case variable("QUORATE_WORKLOAD_TOKEN") != "":
		return rest.WorkloadFromToken(variable("QUORATE_WORKLOAD_TOKEN")), nil
	case variable("QUORATE_ADMIN_PASSWORD") != "":
		return s.password()
	case gitHubURL != "" && gitHubToken != "":
		return rest.WorkloadFromGitHub(gitHubURL, gitHubToken), nil
	}

	return nil, errors.New("give a workload's token or a password, or run `quorate login` and set QUORATE_ACCESS_TOKEN to the output of `quorate token`")
}

func (s settings) password() (rest.Credentials, error) {
	password := os.Getenv("QUORATE_ADMIN_PASSWORD")

	if file := s.PasswordFile.ValueString(); file != "" {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("password_file cannot be read: %w", err)
		}

		password = strings.TrimRight(string(content), "\r\n")
	}

	if password == "" {
		return nil, errors.New("the password is empty: set password_file or QUORATE_ADMIN_PASSWORD")
	}
	return rest.Password{User: cmp.Or(s.User.ValueString(), rest.Administrator), Value: password}, nil
}

func (s settings) loginRealm() string {
	return cmp.Or(s.LoginRealm.ValueString(), variable("QUORATE_LOGIN_REALM"))
}

// realm returns the path of the objects' realm, such as /alpha.
func (s settings) realm() string {
	return "/" + strings.Trim(cmp.Or(s.Realm.ValueString(), s.loginRealm()), "/")
}

func (s settings) confirmed() []string {
	return append(texts(s.Confirm.Elements()), listVariable("QUORATE_CONFIRM")...)
}

// variable treats a blank variable as unset, because pipelines set variables without a value.
func variable(name string) string {
	return strings.TrimSpace(os.Getenv(name))
}

func listVariable(name string) []string {
	var entries []string
	for entry := range strings.SplitSeq(variable(name), ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}
