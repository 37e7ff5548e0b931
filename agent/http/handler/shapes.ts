import { type Encodable, encodeJson } from "../../../lib/json/index.ts";
import { reasonOfCheck } from "../../../protocol/api/index.ts";
import { type CheckRecord, type InstanceRecord, isStarting, type ServiceRecord } from "../../endpoints/index.ts";
import { checkJson, healthEntryJson, type RecordJson, type Struct, serviceJson } from "../../structs/index.ts";

/**
 * Returns a service as it appears in transactions and in the results of prepared queries. Unlike elsewhere, `Tags` is
 * null if the service was registered without tags.
 */
export function bareServiceJson(service: ServiceRecord): Struct {
	return { ...serviceJson.shape(service), Tags: service.tags };
}

/** Returns a check as it appears in transactions and prepared queries, where `ServiceTags` can be null too. */
export function bareCheckJson(check: CheckRecord): Struct {
	return { ...checkJson.shape(check), ServiceTags: check.serviceTags };
}

/**
 * Returns a check for `?brief`, without the fields that make up most of a response. For a failing check, `Output` holds
 * the first line of its output, or its notes if there is no output. `Starting` marks a check without a result.
 */
export function briefCheckJson(check: CheckRecord): Struct {
	const { Notes: _notes, Output: _output, Definition: _definition, ...rest } = checkJson.shape(check);
	if (check.status === "passing") return rest;
	// Notes would look like the result that a starting check does not have yet.
	if (isStarting(check)) return { ...rest, Output: reasonOfCheck(check.output, "", ""), Starting: true };
	return { ...rest, Output: reasonOfCheck(check.output, check.notes, "") };
}

/** Encodes an instance for `?starting`, which marks the checks without a result. */
export function encodeEntryWithStarting(entry: InstanceRecord, pretty: boolean): string {
	if (!pretty && !entry.checks.some(isStarting)) return healthEntryJson.text(entry);

	const Checks = entry.checks.map((check) => ({
		...checkJson.shape(check),
		...(isStarting(check) && { Starting: true }),
	}));
	return encodeJson({ ...healthEntryJson.shape(entry), Checks }, pretty, 1);
}

/**
 * Returns the key of an instance in `?stream&delta`. The parts are separated by a tab, because it sorts before every
 * character that a name can contain.
 */
export function instanceKey({ node, service }: InstanceRecord): string {
	return `${node.node}\t${service.id}`;
}

/** Returns the key of a check in `?stream&delta`, like `instanceKey`. */
export function checkKey({ node, checkId }: CheckRecord): string {
	return `${node}\t${checkId}`;
}

/**
 * Returns an encoder for `jsonList` that encodes state records. Compact output takes the record type's faster `text`
 * path.
 */
export function recordEncoder<Item>({ shape, text }: RecordJson<Item>): (item: Item, pretty: boolean) => string {
	return (item, pretty) => (pretty ? encodeJson(shape(item), true, 1) : text(item));
}

/** Returns an encoder for `jsonList` that converts each item with `shape` and encodes the result. */
export function elementEncoder<Item>(shape: (item: Item) => Encodable): (item: Item, pretty: boolean) => string {
	return (item, pretty) => encodeJson(shape(item), pretty, 1);
}
