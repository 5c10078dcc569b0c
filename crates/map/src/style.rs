//! The colours of the map, for light and for dark surroundings.

/// The rules for the drawing. They name colours as `var(--NAME)`.
pub(crate) const DRAWING: &str = include_str!("drawing.css");

/// Each colour with its light and its dark value. Texts have a contrast of at least 4.5 to 1.
const COLORS: [(&str, &str, &str); 15] = [
    ("ground", "#ffffff", "#0f141b"),
    ("frame", "#f3f5f9", "#171e28"),
    ("surface", "#ffffff", "#202938"),
    ("border", "#cfd6e1", "#3a4659"),
    ("hairline", "#e2e7ee", "#283242"),
    ("text", "#18202c", "#e8edf4"),
    ("muted", "#5d6a7d", "#9aa8bb"),
    ("good", "#0b7d5f", "#3ecf9f"),
    ("good-tint", "#eefaf5", "#17302f"),
    ("info", "#2b63c9", "#79aaff"),
    ("warning", "#b35400", "#ffb04d"),
    ("warning-tint", "#fff4e2", "#3b2d17"),
    ("danger", "#cc2131", "#ff7b86"),
    ("doubt", "#7a45c9", "#c19bff"),
    ("faint", "#8792a4", "#76849a"),
];

/// `rules` with the colours as variables, for a page.
pub(crate) fn with_variables(rules: &str) -> String {
    let light: String =
        COLORS.iter().map(|(name, light, _)| format!("--{name}:{light};")).collect();
    let dark: String = COLORS.iter().map(|(name, _, dark)| format!("--{name}:{dark};")).collect();
    format!(":root{{{light}}}\n@media (prefers-color-scheme:dark){{:root{{{dark}}}}}\n{rules}")
}

/// `rules` with the colours written out, since many viewers of pictures have no variables.
pub(crate) fn with_colors(rules: &str) -> String {
    let colored = |rules: &str, is_dark: bool| {
        COLORS.iter().fold(rules.to_owned(), |rules, (name, light, dark)| {
            rules.replace(&format!("var(--{name})"), if is_dark { dark } else { light })
        })
    };
    format!(
        "{}@media (prefers-color-scheme:dark){{\n{}}}\n",
        colored(rules, false),
        colored(rules, true)
    )
}
