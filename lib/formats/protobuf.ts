import protobuf from "protobufjs/light.js";

/**
 * Protobuf messages by name. Each field is described by its type and number, as in `Key: "string 1"`. The type can be
 * preceded by `repeated` for a list, or by `map` for a map with string keys.
 */
export type MessageDefinitions = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** Creates the codecs of these messages. `proto3` omits fields whose value is zero, and the edition 2023 sends them. */
export function defineMessages(definitions: MessageDefinitions, edition: "proto3" | "2023" = "proto3"): protobuf.Root {
	const messages = Object.entries(definitions).map(([name, fields]) => {
		const parsed = Object.entries(fields).map(([field, text]) => [field, parseField(text)]);
		return [name, { edition, fields: Object.fromEntries(parsed) }];
	});
	return protobuf.Root.fromJSON({ nested: Object.fromEntries(messages) });
}

/** Converts a field description such as `repeated Event 1` to the form that protobufjs expects. */
function parseField(text: string) {
	const [id = "", type = "", rule] = text.split(" ").reverse();
	if (rule === "map") return { keyType: "string", type, id: Number(id) };
	return { type, id: Number(id), ...(rule === undefined ? {} : { rule }) };
}
