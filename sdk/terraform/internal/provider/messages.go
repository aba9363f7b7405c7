package provider

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

// A failure is one reason why the server rejects a change.
type failure struct {
	// at is empty for the whole resource.
	at   path.Path
	text string
}

func (f failure) addTo(diagnostics *diag.Diagnostics, diagnostic diag.Diagnostic) {
	if len(f.at.Steps()) > 0 {
		diagnostic = diag.WithPath(f.at, diagnostic)
	}
	diagnostics.Append(diagnostic)
}

// failures returns at least one for a report that has failed.
func failures(target object, change rest.Change, report *rest.Report) []failure {
	var all []failure

	for _, reported := range report.Objects {
		if !reported.HasFailed() {
			continue
		}

		location := locate(target, reported.Field)
		paragraphs := []string{inTerraformTerms(strings.Join(reported.Notes, "\n"))}

		if location.Entry != "" {
			paragraphs = append(paragraphs, "The entry is "+location.Entry+".")
		}
		if remedy := remedyForCause(target, change, reported.Cause); remedy != "" {
			paragraphs = append(paragraphs, remedy)
		}

		all = append(all, failure{location.Path, strings.Join(paragraphs, "\n\n")})
	}

	if len(all) == 0 {
		all = append(all, failure{text: report.Why})
	}
	return all
}

func locate(target object, field string) fields.Location {
	name, _, _ := strings.Cut(field, "[")

	// Terraform would show the line of the value, which may be the secret itself.
	if secret := target.section.Secret; secret != nil && name != "" && (name == secret.Field || name == secret.ListField) {
		return fields.Location{Path: path.Root(namesOf(secret).version)}
	}
	return target.section.Fields.Locate(field, target.attributes)
}

func remedyForCause(target object, change rest.Change, cause string) string {
	switch {
	case cause == rest.Unconfirmed:
		return fmt.Sprintf("Correct the configuration. If the change is intended, set QUORATE_CONFIRM=%s, or the provider's confirm, for one run.", target.name())
	case cause == rest.OtherSource && change.Fields == nil:
		return "To leave it there, remove the resource from the state with a removed block or `state rm`."
	case cause == rest.OtherSource:
		return importRemedy(target)
	}
	return ""
}

func importRemedy(target object) string {
	return fmt.Sprintf("Choose another name, or take the object over: import it with the ID %q. "+
		"If the resource is in the state, remove it from there first.", target.name())
}

// isOutcomeUnknown reports whether an apply without a report may have been committed.
func isOutcomeUnknown(err error) bool {
	response, isResponse := errors.AsType[*rest.Error](err)

	return !isResponse || response.Status >= http.StatusInternalServerError
}

// remedyFor returns the advice for an apply without a report.
func remedyFor(err error) string {
	switch {
	case isOutcomeUnknown(err):
		return "The change was made completely or not at all. Apply again."
	case rest.HasStatus(err, http.StatusForbidden):
		return "An apply needs an administrator, a member of a team, or an owner. A token needs the scope quorate:write."
	}
	return "Nothing was changed."
}

var (
	// The remedies for the command line, which remedyForCause replaces.
	commandRemedy = regexp.MustCompile(`(?m)(; correct the files, or add --confirm .*|: rename it, name that with --source.*|: take it over to delete it)$`)
	// What only applies to files. A placeholder would even become the secret itself.
	aboutFiles = regexp.MustCompile(`(?m)^document: |, so put it back or use --forget|; put it in quotes, or write "&\{secret:.*$`)
	// A field with its value, as a file would have it.
	quotedField = regexp.MustCompile("`([a-zA-Z]+): ([^`]+)`")
)

// inTerraformTerms rewrites the advice in a note of the server, which is meant for files.
func inTerraformTerms(note string) string {
	note = commandRemedy.ReplaceAllString(note, ".")
	note = aboutFiles.ReplaceAllString(note, "")

	return quotedField.ReplaceAllStringFunc(note, func(quoted string) string {
		parts := quotedField.FindStringSubmatch(quoted)
		return "`" + assignment(fields.SnakeCase(parts[1]), parts[2]) + "`"
	})
}

func assignment(attribute, value string) string {
	switch {
	case value == "{keep: true}":
		return fmt.Sprintf("keep = [%q]", attribute)
	case attribute == "has_bearer_token":
		return `keep = ["bearer_token"]`
	case value == "null" && (attribute == "secret" || attribute == "bearer_token"):
		return attribute + "_wo_version = 0"
	case value == "null":
		return attribute + ` = ""`
	case attribute == "keys" || value == "ask":
		return fmt.Sprintf("%s = %q", attribute, value)
	}
	return attribute + " = " + value
}

// planText keeps the indentation of the server's plan, with which Terraform does not wrap its lines.
func planText(report *rest.Report) string {
	return strings.Join(append([]string{report.Text}, report.Warnings...), "\n")
}

func warningsOf(report *rest.Report) string {
	lines := slices.Clone(report.Warnings)

	for _, reported := range report.Objects {
		for _, note := range reported.Notes {
			lines = append(lines, inTerraformTerms(strings.TrimPrefix(note, "warning: ")))
		}
	}
	return strings.Join(lines, "\n")
}
