"""The committed OpenAPI document avoids the constructs from which generators make wrong clients."""

from .document import DOCUMENT, resolved

OPERATIONS = {
    f"{method} {key}": operation
    for key, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
    if method != "parameters"
}


def test_an_operation_has_one_type_of_result() -> None:
    for name, operation in OPERATIONS.items():
        successes = [resolved(it) for status, it in operation["responses"].items() if status.startswith("2")]
        schemas = [it.get("content", {}).get("application/json", {}).get("schema", {}) for it in successes]

        assert all(schema == schemas[0] for schema in schemas), name
        assert schemas[0].keys().isdisjoint({"anyOf", "oneOf"}), name


def test_an_action_has_no_query_parameter_outside_its_key() -> None:
    actions = [operation for name, operation in OPERATIONS.items() if "?" in name]

    assert {resolved(parameter)["in"] for action in actions for parameter in action["parameters"]} == {"header"}
