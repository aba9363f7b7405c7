//! Selection of the text in the language that matches a request best.

/// Maximum number of languages read from a request.
const MAX_LANGUAGES: usize = 16;

/// Languages of a request, in order of preference.
#[derive(Clone, Debug, Default)]
pub struct Locales(Vec<String>);

impl Locales {
    /// Returns the languages in the parameter `asked`, then those of `Accept-Language` by weight (RFC 9110 §12.5.4).
    pub fn parse(header: &str, asked: Option<&str>) -> Self {
        let mut weighed: Vec<(f32, String)> = header
            .split(',')
            .take(MAX_LANGUAGES)
            .filter_map(|item| {
                let (range, weight) = item.split_once(";q=").unwrap_or((item, "1"));
                let range = range.trim().to_ascii_lowercase();
                let weight: f32 = weight.trim().parse().ok()?;
                (!range.is_empty() && range != "*" && weight > 0.0).then_some((weight, range))
            })
            .collect();
        weighed.sort_by(|(a, _), (b, _)| b.total_cmp(a));
        let asked = asked.unwrap_or_default().split(' ').filter(|locale| !locale.is_empty()).take(MAX_LANGUAGES);
        Self(asked.map(normal).chain(weighed.into_iter().map(|(_, range)| range)).collect())
    }

    /// Adds a language that is wanted only if all others are missing.
    #[must_use]
    pub fn or(mut self, last: &str) -> Self {
        self.0.push(normal(last));
        self
    }

    /// Returns the best match of texts with their locales (`de_AT`, `de-AT`, or empty for none); the first text if none
    /// matches.
    pub fn choose<'t>(&self, texts: &[(&str, &'t str)]) -> Option<&'t str> {
        let find = |wanted: &str| {
            let exact = texts.iter().find(|(locale, _)| normal(locale) == wanted);
            let language = |locale: &str| normal(locale).split('-').next().map(str::to_owned);
            let related = || {
                let wanted = wanted.split('-').next();
                texts.iter().find(|(locale, _)| language(locale).as_deref() == wanted)
            };
            exact.or_else(related)
        };
        let wanted = self.0.iter().find_map(|wanted| find(wanted));
        let (_, text) = wanted.or_else(|| find("")).or_else(|| find("en")).or_else(|| texts.first())?;
        Some(text)
    }
}

fn normal(locale: &str) -> String {
    locale.replace('_', "-").to_ascii_lowercase()
}
