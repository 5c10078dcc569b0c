//! Label selectors.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use netenf_learn::name::is_label;
use netenf_policy::{Operator, Requirement, Selector};

use super::field::{Diagnostics, Field, Problem};
use crate::diagnostic::Diagnostic;
use crate::label::labels;

/// Translates a label selector. A requirement that the API refuses becomes one that nothing meets.
pub fn selector(selector: &LabelSelector) -> (Selector, Vec<Diagnostic>) {
    let (translated, problems) = translate("matchLabels and matchExpressions", selector);
    let mut diagnostics =
        Diagnostics::new(netenf_policy::PolicyObject::cluster_wide("label", "selector"));
    for problem in problems {
        diagnostics.report(&problem, "the selector matches nothing");
    }
    (translated, diagnostics.into_diagnostics())
}

/// Translates the selector at `path`, unless the API refuses it.
pub(super) fn parse(path: &str, selector: &LabelSelector) -> Result<Selector, Problem> {
    let (translated, problems) = translate(path, selector);
    problems.into_iter().next().map_or(Ok(translated), Err)
}

/// Translates a selector of a document, in which unknown members are refused too.
pub(super) fn parse_field(field: &Field<'_>) -> Result<Selector, Problem> {
    field.reject_unknown_members(&["matchLabels", "matchExpressions"])?;
    for expression in field.member("matchExpressions").map_or(Ok(Vec::new()), |it| it.items())? {
        expression.reject_unknown_members(&["key", "operator", "values"])?;
    }
    let selector = serde_json::from_value(field.value().clone())
        .map_err(|error| field.problem(format!("is not a label selector ({error})")))?;
    parse(field.path(), &selector)
}

fn translate(path: &str, selector: &LabelSelector) -> (Selector, Vec<Problem>) {
    let mut problems = Vec::new();
    for (key, value) in selector.match_labels.iter().flatten() {
        if !is_label(key, value) {
            let what = format!("{key:?}: {value:?} is not a label");
            problems.push(Problem { path: format!("{path}.matchLabels"), what });
        }
    }
    let mut requirements = Vec::new();
    for (index, expression) in selector.match_expressions.iter().flatten().enumerate() {
        let operator = operator(expression).unwrap_or_else(|what| {
            let what = format!("{what}, which the API refuses");
            problems.push(Problem { path: format!("{path}.matchExpressions[{index}]"), what });
            Operator::In(Vec::new())
        });
        requirements.push(Requirement { key: expression.key.as_str().into(), operator });
    }
    let labels = labels(selector.match_labels.as_ref());
    (Selector { labels, requirements }, problems)
}

/// The operator of a requirement, or why the API refuses it: In and `NotIn` need values, the other
/// operators must have none.
fn operator(expression: &LabelSelectorRequirement) -> Result<Operator, String> {
    let LabelSelectorRequirement { key, operator, values } = expression;
    let values = values.as_deref().unwrap_or_default();
    if let Some(value) = values.iter().find(|value| !is_label(key, value)) {
        return Err(format!("{key:?} with {value:?} is not a label"));
    }
    if !is_label(key, "") {
        return Err(format!("{key:?} is not a label key"));
    }
    let all = || values.iter().map(|value| Arc::from(value.as_str())).collect();
    match (operator.as_str(), values.is_empty()) {
        ("In", false) => Ok(Operator::In(all())),
        ("NotIn", false) => Ok(Operator::NotIn(all())),
        ("Exists", true) => Ok(Operator::Exists),
        ("DoesNotExist", true) => Ok(Operator::DoesNotExist),
        ("In" | "NotIn", true) => Err(format!("operator {operator} has no values")),
        ("Exists" | "DoesNotExist", false) => Err(format!("operator {operator} has values")),
        _ => Err(format!("operator {operator:?} is not known")),
    }
}
