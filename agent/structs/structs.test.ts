import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Encodable, encodeJson } from "../../lib/json/index.ts";
import { type Codec, decode, encode } from "../../lib/msgpack/index.ts";
import type { CheckRecord, InstanceRecord, KvRecord, NodeRecord } from "../state/index.ts";
import {
	agentServiceJson,
	catalogServiceJson,
	catalogServiceMsgpack,
	checkJson,
	checkMsgpack,
	healthEntryJson,
	keyJson,
	keyMsgpack,
	nodeJson,
	nodeMsgpack,
	type RecordJson,
	serviceJson,
	serviceMsgpack,
} from "./index.ts";

const text = fc.oneof(fc.constantFrom("", "web-1", '<ü>&"'), fc.string({ maxLength: 5 }));
const texts = fc.option(fc.array(text, { maxLength: 3 }), { nil: null });
const map = fc.option(fc.dictionary(fc.oneof(text, fc.constant("__proto__")), text, { maxKeys: 3 }), { nil: null });
const count = fc.nat(2 ** 31 - 1);
const indexes = { createIndex: count, modifyIndex: count };
const locality = fc.constantFrom({ region: "r", zone: "z" }, { region: "r", zone: "" });

/** Returns records that have some of the optional fields. */
function some<Required, Optional>(
	required: fc.Arbitrary<Required>,
	optional: { [Name in keyof Optional]: fc.Arbitrary<Optional[Name]> },
) {
	const rare = fc.record(optional, { requiredKeys: [] });
	return fc.tuple(required, rare).map(([all, more]) => ({ ...all, ...more }));
}

const node: fc.Arbitrary<NodeRecord> = some(
	fc.record({ id: text, node: text, address: text, datacenter: text, taggedAddresses: map, meta: map, ...indexes }),
	{ locality },
);
const service = some(
	fc.record({
		id: text,
		service: text,
		kind: text,
		tags: texts,
		address: text,
		taggedAddresses: fc.option(fc.dictionary(text, fc.record({ address: text, port: count })), { nil: null }),
		meta: map,
		port: fc.constantFrom(0, 80),
		weights: fc.record({ passing: fc.integer({ min: 1, max: 65_535 }), warning: fc.nat(65_535) }),
		enableTagOverride: fc.boolean(),
		...indexes,
	}),
	{
		socketPath: fc.constant("/run/a.sock"),
		locality,
		proxy: fc.constant({ DestinationServiceName: "web", Config: { a: [1, null] } }),
		connect: fc.constantFrom({ Native: true }, { SidecarService: {} }, { SidecarService: { Port: 1 } }),
	},
);
const check: fc.Arbitrary<CheckRecord> = fc.record({
	node: text,
	checkId: text,
	name: text,
	status: fc.constantFrom("passing", "warning", "critical"),
	notes: text,
	output: text,
	serviceId: text,
	serviceName: text,
	serviceTags: texts,
	type: text,
	interval: text,
	timeout: text,
	exposedPort: count,
	definition: fc.constantFrom({}, { Interval: "1m0s", TCP: "a:1", TCPUseTLS: true, UDP: "b:1", TTL: 5_000_000_000 }),
	...indexes,
});
const instance: fc.Arbitrary<InstanceRecord> = fc
	.record({ node, service, checks: fc.array(check, { maxLength: 2 }) })
	.map((all) => ({ ...all, service: { ...all.service, node: all.node.node } }));
const key: fc.Arbitrary<KvRecord> = some(
	fc.record({
		lockIndex: count,
		key: text,
		flags: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
		value: fc.uint8Array({ maxLength: 5 }),
		...indexes,
	}),
	{ session: fc.constant("s") },
);

describe("the JSON of a record", () => {
	function sameForms<Item>(json: RecordJson<Item>, items: fc.Arbitrary<Item>): void {
		fc.assert(
			fc.property(items, (item) => {
				const shape = json.shape(item);
				expect(json.text(item)).toBe(encodeJson(shape));
				const view = json.view(item);
				for (const name of Object.keys(shape)) {
					expect(encodeJson(view[name] as Encodable)).toBe(encodeJson(shape[name] as Encodable));
				}
			}),
		);
	}

	it("is the same as text and as an object", () => {
		sameForms(nodeJson, node);
		sameForms(serviceJson, service);
		sameForms(checkJson, check);
		sameForms(catalogServiceJson, instance);
		sameForms(keyJson, key);
		sameForms(
			agentServiceJson,
			service.map((content) => ({ content, datacenter: "dc1" })),
		);

		fc.assert(
			fc.property(instance, (item) => {
				expect(healthEntryJson.text(item)).toBe(encodeJson(healthEntryJson.shape(item)));
			}),
		);
	});
});

describe("a record sent to another agent", () => {
	function comesBack<Item>(
		codec: Codec<Item>,
		items: fc.Arbitrary<Item>,
		received = (item: Item): unknown => item,
	): void {
		fc.assert(
			fc.property(items, (item) => {
				expect(decode(codec, encode(codec, item))).toEqual(received(item));
			}),
		);
	}

	it("comes back as it was", () => {
		comesBack(nodeMsgpack, node);
		comesBack(serviceMsgpack, service);
		comesBack(checkMsgpack, check);
		comesBack(keyMsgpack, key);
		comesBack(catalogServiceMsgpack, instance, ({ node: { locality: _, ...sent }, service: sentService }) => ({
			node: { ...sent, createIndex: 0, modifyIndex: 0 },
			service: sentService,
			checks: [],
		}));
	});

	it("has the definition of a check in the order of the API", () => {
		const definition = { Interval: "1m0s", TCP: "a:1", TCPUseTLS: true, UDP: "b:1", TTL: 5_000_000_000 };
		const received = decode(checkMsgpack, encode(checkMsgpack, { ...checkMsgpack.zero, definition }));
		expect(Object.keys(received.definition)).toEqual(Object.keys(definition));
	});
});
