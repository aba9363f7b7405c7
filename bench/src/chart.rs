//! The chart of latency against request rate, as SVG.

const LINES: [(&str, &str); 3] = [("p50", "#0072b2"), ("p99", "#009e73"), ("p99.9", "#d55e00")];

/// Draws points of a rate with its p50, p99 and p99.9 in milliseconds, on a logarithmic scale.
pub fn latency(points: &[(f64, [f64; 3])]) -> String {
    let most = points.iter().map(|(rate, _)| *rate).fold(1.0, f64::max);
    let x = |rate: f64| (70.0 + 510.0 * rate / most).round();
    let y = |ms: f64| (230.0 - 70.0 * ms.clamp(0.1, 1000.0).log10()).round();
    let text =
        |x: f64, y: f64, color: &str, text: &str| format!(r#"<text x="{x}" y="{y}" fill="{color}">{text}</text>"#);
    let mut svg = vec![
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="640" height="350" text-anchor="middle">"#.to_owned(),
        r#"<style>text { font: 13px sans-serif }</style><rect width="640" height="350" fill="white"/>"#.to_owned(),
        text(325.0, 342.0, "black", "requests per second"),
    ];
    for ms in [0.1, 1.0, 10.0, 100.0, 1000.0] {
        svg.push(format!(r#"<path d="M70 {} H580" stroke="lightgray"/>"#, y(ms)));
        svg.push(text(35.0, y(ms) + 4.0, "black", &format!("{ms} ms")));
    }
    svg.extend(points.iter().map(|(rate, _)| text(x(*rate), 320.0, "black", &format!("{rate:.0}"))));
    for (n, (name, color)) in LINES.into_iter().enumerate() {
        let line: Vec<_> =
            points.iter().filter_map(|(rate, ms)| Some(format!("{},{}", x(*rate), y(*ms.get(n)?)))).collect();
        svg.push(format!(r#"<polyline points="{}" fill="none" stroke="{color}" stroke-width="2"/>"#, line.join(" ")));
        svg.push(text(612.0, 140.0 - 20.0 * n as f64, color, name));
    }
    svg.join("\n") + "\n</svg>\n"
}
