//! Selects values of a JSON document. A missing field selects nothing.

use std::cmp::Ordering;

use serde_json::Value;

/// Steps from one value to others, such as `.items[*].kind`.
pub(in crate::output::template) struct Path(pub(super) Vec<Step>);

pub(super) enum Step {
    Literal(Value),
    Field(String),
    /// `.*`
    Children,
    /// `..`
    Descendants,
    /// `[1]`; a negative index counts from the end.
    Index(isize),
    /// `[start:end:stride]`
    Slice {
        start: isize,
        end: Option<isize>,
        stride: usize,
    },
    /// `[a,b]`
    Union(Vec<Path>),
    /// `[?(left)]` or `[?(left == right)]`
    Filter(Path, Option<(Operator, Path)>),
}

/// Whether a comparison holds, given the order of its operands.
pub(super) type Operator = fn(Ordering) -> bool;

type Selected<'a> = Result<Vec<&'a Value>, String>;

// === impl Path ===

impl Path {
    pub(in crate::output::template) fn select<'a>(&'a self, value: &'a Value) -> Selected<'a> {
        self.select_from(vec![value])
    }

    fn select_from<'a>(&'a self, values: Vec<&'a Value>) -> Selected<'a> {
        self.0.iter().try_fold(values, |values, step| step.apply(&values))
    }

    fn operand<'a>(&'a self, item: &'a Value) -> Result<Option<&'a Value>, String> {
        match self.select(item)?[..] {
            [] => Ok(None),
            [one] => Ok(Some(one)),
            _ => Err("a filter can only compare one value at a time".to_owned()),
        }
    }
}

// === impl Step ===

impl Step {
    fn apply<'a>(&'a self, values: &[&'a Value]) -> Selected<'a> {
        let each = values.iter().copied().filter(|value| !value.is_null());
        match self {
            Self::Literal(literal) => Ok(vec![literal]),
            Self::Field(name) => Ok(each.filter_map(|value| value.get(name)).collect()),
            Self::Children => Ok(each.flat_map(children).collect()),
            Self::Descendants => Ok(each.flat_map(descendants).collect()),
            Self::Index(index) => each.map(|value| element(array(value)?, *index)).collect(),
            Self::Slice { start, end, stride } => concat(each.map(|value| {
                Ok(slice(array(value)?, *start, *end)?.iter().step_by(*stride).collect())
            })),
            Self::Union(paths) => {
                concat(paths.iter().map(|path| path.select_from(values.to_vec())))
            }
            Self::Filter(left, comparison) => {
                concat(each.map(|value| filter(array(value)?, left, comparison.as_ref())))
            }
        }
    }
}

fn concat<'a>(parts: impl Iterator<Item = Selected<'a>>) -> Selected<'a> {
    Ok(parts.collect::<Result<Vec<_>, _>>()?.concat())
}

fn children(value: &Value) -> Vec<&Value> {
    let fields = value.as_object().into_iter().flat_map(serde_json::Map::values);
    fields.chain(value.as_array().into_iter().flatten()).collect()
}

/// The value and all values in it, as far as they have children.
fn descendants(value: &Value) -> Vec<&Value> {
    let children = children(value);
    let own = (!children.is_empty()).then_some(value);
    own.into_iter().chain(children.into_iter().flat_map(descendants)).collect()
}

fn array(value: &Value) -> Result<&[Value], String> {
    let items =
        value.as_array().ok_or("an index or filter follows a value that is not an array")?;
    Ok(items)
}

fn position(items: &[Value], index: isize) -> Option<usize> {
    usize::try_from(index).ok().or_else(|| items.len().checked_add_signed(index))
}

fn element(items: &[Value], index: isize) -> Result<&Value, String> {
    let element = position(items, index).and_then(|index| items.get(index));
    element.ok_or_else(|| format!("index {index} is outside an array of length {}", items.len()))
}

fn slice(items: &[Value], start: isize, end: Option<isize>) -> Result<&[Value], String> {
    let end = end.map_or(Some(items.len()), |end| position(items, end));
    let slice = position(items, start).zip(end).and_then(|(start, end)| items.get(start..end));
    slice.ok_or_else(|| format!("a slice is outside an array of length {}", items.len()))
}

fn filter<'a>(
    items: &'a [Value],
    left: &Path,
    comparison: Option<&(Operator, Path)>,
) -> Selected<'a> {
    let mut selected = Vec::new();
    for item in items {
        let is_selected = match comparison {
            None => left.select(item).is_ok_and(|found| !found.is_empty()),
            Some((holds, right)) => match (left.operand(item)?, right.operand(item)?) {
                (Some(left), Some(right)) => holds(compare(left, right)?),
                _ => false,
            },
        };
        selected.extend(is_selected.then_some(item));
    }
    Ok(selected)
}

fn compare(left: &Value, right: &Value) -> Result<Ordering, String> {
    let order = match (left, right) {
        (Value::String(left), Value::String(right)) => Some(left.cmp(right)),
        (Value::Bool(left), Value::Bool(right)) => Some(left.cmp(right)),
        (Value::Number(left), Value::Number(right)) => left.as_f64().partial_cmp(&right.as_f64()),
        _ => None,
    };
    order.ok_or_else(|| format!("a filter cannot compare {left} with {right}"))
}
