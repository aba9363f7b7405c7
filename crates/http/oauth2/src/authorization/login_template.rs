//! URL of a login page outside of this server: the provider's `customLoginUrlTemplate`.
//!
//! AM uses FreeMarker. This is the part of it that such a URL needs: `${name}`, `${name!}` and
//! `<#if name??>…<#else>…</#if>`. Everything else is an error, so that no login leads to half a URL.

use quorate_base::text::percent;

/// Longest URL, bytes: a size that browsers and proxies accept.
const MAX_BYTES: usize = 16 << 10;
/// Deepest nesting of conditions.
const MAX_DEPTH: usize = 8;

/// Variables of a template, by name.
pub type Variables<'v> = [(&'static str, Option<&'v str>)];

/// Returns the URL; `None` if the template is wrong or the result is not a web URL. Values are percent-encoded.
pub fn render(template: &str, variables: &Variables<'_>) -> Option<String> {
    let mut url = String::new();
    let rest = part(template, variables, true, 0, &mut url)?;
    let is_complete = rest.is_empty() && url.len() <= MAX_BYTES && url.bytes().all(|byte| byte.is_ascii_graphic());
    let is_web = url.starts_with("https://") || url.starts_with("http://") || is_path(&url);
    (is_complete && is_web).then_some(url)
}

/// Whether this is a path on this server, and not the address of another one.
fn is_path(url: &str) -> bool {
    url.starts_with('/') && !url.starts_with("//") && !url.starts_with("/\\")
}

fn value<'v>(variables: &Variables<'v>, name: &str) -> Option<Option<&'v str>> {
    variables.iter().find(|(known, _)| *known == name).map(|(_, value)| *value)
}

/// Appends the text up to the end of the template or of the current condition, if `is_on`. Returns the rest.
fn part<'t>(
    mut text: &'t str,
    variables: &Variables<'_>,
    is_on: bool,
    depth: usize,
    url: &mut String,
) -> Option<&'t str> {
    if depth > MAX_DEPTH {
        return None;
    }
    loop {
        let Some(at) = text.find("${").into_iter().chain(text.find("<#")).chain(text.find("</#")).min() else {
            if is_on {
                url.push_str(text.trim_end());
            }
            return Some("");
        };
        let (plain, rest) = text.split_at_checked(at)?;
        if is_on {
            url.push_str(plain);
        }
        if let Some(rest) = rest.strip_prefix("${") {
            let (name, rest) = rest.split_once('}')?;
            let (name, may_lack) = name.strip_suffix('!').map_or((name, false), |name| (name, true));
            match value(variables, name.trim())? {
                Some(value) if is_on => encode(url, value),
                None if is_on && !may_lack => return None,
                _ => {}
            }
            text = rest;
        } else if let Some(rest) = rest.strip_prefix("<#if ") {
            let (condition, rest) = rest.split_once('>')?;
            let holds = value(variables, condition.trim().strip_suffix("??")?)?.is_some();
            let mut after = part(rest, variables, is_on && holds, depth.saturating_add(1), url)?;
            if let Some(rest) = after.strip_prefix("<#else>") {
                after = part(rest, variables, is_on && !holds, depth.saturating_add(1), url)?;
            }
            text = after.strip_prefix("</#if>")?;
        } else {
            // The end of a condition, which the caller checks; at the top level it is an error.
            return (depth > 0).then_some(rest);
        }
    }
}

/// Appends a value. Slashes stay: a realm may stand in a path.
fn encode(url: &mut String, value: &str) {
    for (at, segment) in value.split('/').enumerate() {
        if at > 0 {
            url.push('/');
        }
        percent::encode_into(url, segment);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_templates_of_the_reference_work() {
        let template = "https://login.example/?goto=${goto}<#if acrValues??>&acr_values=${acrValues}</#if>\
            <#if realm??>&realm=${realm}<#else>&none</#if><#if service??>&service=${service}</#if>";
        let render = |template: &str, service: Option<&str>| {
            let variables = [("goto", Some("https://a/b?c=d e")), ("acrValues", None), ("realm", Some("/alpha"))];
            render(template, &[&variables[..], &[("service", service)]].concat())
        };
        let url = "https://login.example/?goto=https%3A//a/b%3Fc%3Dd%20e&realm=/alpha";
        assert_eq!(render(template, None).as_deref(), Some(url));
        assert_eq!(render(template, Some("a&b=c")), Some(format!("{url}&service=a%26b%3Dc")));
        assert_eq!(render("/login${realm}?x=${service!}", None).as_deref(), Some("/login/alpha?x="));
        for wrong in [
            "https://a/${service}",
            "https://a/${unknown}",
            "https://a/${realm",
            "https://a/<#if realm??>x",
            "https://a/<#if realm>x</#if>",
            "https://a/</#if>",
            "https://a/<#list x as y>",
            "javascript:alert(1)",
            "//evil.example/${realm}",
            "https://a/ b",
            &"<#if realm??>".repeat(500),
        ] {
            assert_eq!(render(wrong, None), None, "{wrong:.60}");
        }
    }
}
