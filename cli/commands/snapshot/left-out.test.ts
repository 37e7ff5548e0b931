import { expect, it } from "vitest";
import { encode, struct, u64, type Value, Writer, writeValue } from "../../../lib/msgpack/index.ts";
import { countLeftOutRecords, findUnusableRecords } from "./left-out.ts";

function bytes(...values: readonly Value[]): Uint8Array {
	const writer = new Writer(256);
	for (const value of values) writeValue(writer, value);
	return writer.finish();
}

/** Encodes the state of a Consul snapshot from these pairs of type and record. */
function encodeState(...records: readonly (readonly [number, Value])[]): Uint8Array {
	const head = encode(struct({ LastIndex: u64 }), { LastIndex: 9 });
	return Buffer.concat([head, ...records.flatMap(([type, value]) => [Uint8Array.of(type), bytes(value)])]);
}

it("counts what belongs to the service mesh by kind, and nothing that each Consul creates for itself", () => {
	const register = (Service: Value, PeerName = "") => [0, { Node: "n", PeerName, Service }] as const;
	const entry = (kind: string) => [22, bytes(kind, { Kind: kind })] as const;
	const state = encodeState(
		...[register(null), register({ ID: "web", Kind: "" }), register({ ID: "proxy", Kind: "connect-proxy" })],
		...[register({ ID: "far" }, "other"), entry("service-defaults"), entry("service-defaults"), entry("mesh")],
		...[13, 14, 15, 30, 31, 32, 33, 42].map((type) => [type, {}] as const),
		...[[35, new Uint8Array(3)] as const, [17, { AccessorID: "" }] as const, [17, { AccessorID: "a" }] as const],
	);

	expect(Object.fromEntries(countLeftOutRecords(state))).toEqual({
		"settings of connect-proxy": 1,
		"Register of a peer": 1,
		"ConfigEntry service-defaults": 2,
		"ConfigEntry mesh": 1,
		Peering: 1,
		"legacy ACLToken": 1,
	});
});

it("names the auth methods, tokens and roles that will not work", () => {
	const method = (Name: string, Type: string, Config: Value = null) => [27, { Name, Type, Config }] as const;
	const templated = (...names: string[]) => ({ TemplatedPolicies: names.map((TemplateName) => ({ TemplateName })) });
	const state = encodeState(
		...[method("k1", "kubernetes"), method("k2", "kubernetes"), method("keys", "jwt", { JWKSURL: "https://a" })],
		method("open", "jwt", { oidcdiscoveryurl: "https://a", BoundAudiences: [] }),
		method("bound", "jwt", { OIDCDiscoveryURL: "https://a", boundaudiences: ["consul"] }),
		[17, { AccessorID: "t1", ...templated("builtin/dns", "builtin/api-gateway") }],
		[17, { AccessorID: "t2", ...templated("builtin/service") }],
		[23, { Name: "edge", ...templated("builtin/api-gateway") }],
	);

	expect(findUnusableRecords(state).map(({ code, text }) => `${code} ${text}`)).toEqual([
		expect.stringMatching(/^AUTH_METHOD_UNSUPPORTED .*"kubernetes", so logins .*: "k1", "k2"$/),
		expect.stringMatching(/^AUTH_METHOD_AUDIENCES .*: "open"$/),
		expect.stringMatching(/^TEMPLATE_UNKNOWN .*"builtin\/api-gateway", so these tokens .*: "t1"$/),
		expect.stringMatching(/^TEMPLATE_UNKNOWN .*, so these roles .*: "edge"$/),
	]);
});
