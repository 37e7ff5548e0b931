import { readFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	bool,
	bytes,
	type Codec,
	decode,
	decodeTime,
	encode,
	encodeInParts,
	encodeTime,
	float64,
	i64,
	list,
	mapOf,
	membersOf,
	nullable,
	omitEmpty,
	Reader,
	readValue,
	string,
	struct,
	u8,
	u32,
	u64,
	u64Exact,
	type Value,
	Writer,
	writeValue,
} from "./index.ts";

interface Vectors {
	readonly encode: readonly { readonly value: string; readonly "v0.5": string; readonly v2?: string }[];
	readonly decode: readonly {
		readonly case: string;
		readonly hex: string;
		readonly "v0.5": string;
		readonly v2?: string;
	}[];
}

const vectors: Vectors = JSON.parse(
	readFileSync(new URL("../../test/vectors/msgpack-vectors.json", import.meta.url), "utf8"),
);
const hex = (encoded: Uint8Array) => Buffer.from(encoded).toString("hex");
const fromHex = (text: string) => new Uint8Array(Buffer.from(text, "hex"));
const text = (value: string) => new TextEncoder().encode(value);

/** The struct in the vectors "struct zero" and "struct full". */
const fields = {
	Zeta: string,
	Alpha: i64,
	U8s: bytes,
	Bytes: bytes,
	L: list(string),
	M: mapOf(u8),
	Opt: omitEmpty(string),
};
const inner = struct({ ...fields, P: nullable(u8) });
const sample = struct({ ...fields, P: nullable(inner) });

/** Encodes the value of a vector with this library. */
function encodeNamed(name: string): Uint8Array {
	const [kind = "", ...rest] = name.split(" ");
	const argument = rest.join(" ");
	const repeated = /^(\d+)x$/.exec(argument);

	switch (kind) {
		case "uint":
			return encode(u64, Number(argument));
		case "int":
			return encode(i64, Number(argument));
		case "true":
		case "false":
			return encode(bool, kind === "true");
		case "float64":
			return encode(float64, Number(argument));
		case "float32":
			return write((writer) => writer.float32(Number(argument)));
		case "string":
			return encode(string, repeated ? "x".repeat(Number(repeated[1])) : argument === "empty" ? "" : "a");
	}

	switch (name) {
		case "duration 15s":
			return encode(i64, 15e9);
		case "[]byte empty":
			return encode(bytes, new Uint8Array());
		case "[]byte 010203":
			return encode(bytes, Uint8Array.of(1, 2, 3));
		case "[]byte 40 x 'x'":
			return encode(bytes, text("x".repeat(40)));
		case "[6]uint8-like []uint8":
			return encode(bytes, Uint8Array.of(1, 5, 2, 2, 5, 4));
		case "[]byte nil":
		case "[]string nil":
		case "map nil":
			return encode(bytes, null);
		case "[]string empty":
			return encode(list(string), []);
		case "[]string a,b":
			return encode(list(string), ["a", "b"]);
		case "map empty":
			return encode(mapOf(u8), new Map());
		case "map a:1":
			return encode(mapOf(u8), new Map([["a", 1]]));
		case "struct zero":
			return encode(sample, sample.zero);
		case "struct full":
			return encode(sample, {
				Zeta: "z",
				Alpha: 300,
				U8s: null,
				Bytes: Uint8Array.of(1),
				L: ["s"],
				M: new Map([["k", 1]]),
				P: inner.zero,
				Opt: "o",
			});
		case "time zero":
			return encode(bytes, encodeTime(undefined));
		case "time 1700000000.123456789Z":
			return encode(bytes, encodeTime(1_700_000_000_123_456_789n));
		default:
			throw new Error(`no such value: ${name}`);
	}
}

function write(body: (writer: Writer) => void): Uint8Array {
	const writer = new Writer();
	body(writer);
	return writer.finish();
}

it.each(vectors.encode)("writes $value", (vector) => {
	const written = hex(encodeNamed(vector.value));
	// Long vectors are truncated. A top-level nil, which no real message contains, is encoded the way codec 2 encodes it.
	const wanted = vector.value.includes("nil") ? (vector.v2 ?? vector["v0.5"]) : vector["v0.5"];
	if (wanted.endsWith("...")) expect(written.startsWith(wanted.slice(0, -3))).toBe(true);
	else expect(written).toBe(wanted);
});

const target = struct({ U: u32, I: i64, Str: string, B: bytes, Bo: bool, L: list(string), F: float64 });

it.each(vectors.decode)("reads $case as codec 2 does", (vector) => {
	const wanted = vector.v2 ?? vector["v0.5"];
	if (wanted.startsWith("error")) {
		expect(() => decode(target, fromHex(vector.hex))).toThrow(expect.objectContaining({ code: "MSGPACK_INVALID" }));
		return;
	}
	const value = decode(target, fromHex(vector.hex));
	const shown = { ...value, B: value.B === null ? null : Buffer.from(value.B).toString("base64") };
	expect(shown).toEqual(JSON.parse(wanted));
});

describe("structs", () => {
	it("have sorted keys and leave out what is empty", () => {
		expect(hex(encode(struct({ b: u8, a: omitEmpty(u8) }), { b: 1, a: 0 }))).toBe("81a16201");
		expect(hex(encode(struct({ b: u8, a: omitEmpty(u8) }), { b: 1, a: 2 }))).toBe("82a16102a16201");
	});

	it("come back as they were", () => {
		const value = {
			Zeta: "ö".repeat(40),
			Alpha: -5_000_000_000,
			U8s: Uint8Array.of(255),
			Bytes: new Uint8Array(70_000),
			L: [],
			M: new Map([["k", 200]]),
			P: null,
			Opt: "",
		};
		expect(decode(sample, encode(sample, value))).toEqual(value);
	});
});

it("long values are the same in parts, also if other values are encoded meanwhile", () => {
	const reply = struct({ Before: omitEmpty(string), Items: list(sample), Members: membersOf(list(string)), Z: u64 });
	for (const [count, hasParts] of [
		[0, false],
		[64, false],
		[3_000, true],
	] as const) {
		const item = (at: number) => ({ ...sample.zero, Zeta: "z".repeat(at % 50), Alpha: at });
		const value = {
			Before: "",
			Items: Array.from({ length: count }, (_, at) => item(at)),
			Members: Array.from({ length: count }, (_, at) => [`name-${at}`, [`tag-${at}`]] as const),
			Z: count,
		};
		const parts: Uint8Array[] = [];
		const encoding = encodeInParts(reply, value);
		for (let part = encoding.next(); ; part = encoding.next()) {
			parts.push(part.value);
			expect(encode(u8, 7)).toEqual(new Uint8Array([7]));
			if (part.done === true) break;
		}
		expect(parts.length > 1).toBe(hasParts);
		expect(Buffer.concat(parts).equals(encode(reply, value))).toBe(true);
	}
});

describe("integers", () => {
	it("of 64 bits are exact where that is asked for", () => {
		for (const value of [0n, 127n, 2n ** 53n, 2n ** 64n - 1n])
			expect(decode(u64Exact, encode(u64Exact, value))).toBe(value);
		expect(() => decode(u64Exact, fromHex("ff"))).toThrow("negative");
		expect(() => decode(u64, encode(u64Exact, 2n ** 53n))).toThrow("outside");
	});

	it("of any size come back", () => {
		fc.assert(
			fc.property(fc.maxSafeInteger(), (value) => {
				expect(decode(i64, encode(i64, value))).toBe(value);
			}),
		);
	});
});

it.each(["\ufeff", "\ufeffapp/", "\ufeff\ufeffapp/", `\ufeff${"long/".repeat(20)}`])(
	"a text keeps its leading byte-order mark, because it would name another key without it: %j",
	(text) => {
		const writer = new Writer(16);
		writer.string(text);
		expect(new Reader(writer.finish()).string()).toBe(text);
	},
);

it("times come back", () => {
	fc.assert(
		fc.property(fc.bigInt({ min: -(10n ** 19n), max: 10n ** 19n }), (value) => {
			expect(decodeTime(encodeTime(value))).toBe(value);
		}),
	);
	expect(decodeTime(encodeTime(undefined))).toBeUndefined();
	expect(() => decodeTime(new Uint8Array(15))).toThrow("malformed time");
});

describe("values of any shape", () => {
	const scalar = fc.oneof(
		fc.constant(null),
		fc.boolean(),
		fc.maxSafeInteger(),
		fc.double({ noNaN: true }).filter((value) => !Number.isInteger(value) || Object.is(value, -0)),
		fc.bigInt({ min: 2n ** 53n, max: 2n ** 64n - 1n }),
		fc.uint8Array(),
	);
	const { value: anyValue } = fc.letrec<{ value: Value }>((tie) => ({
		value: fc.oneof(
			{ depthSize: "small" },
			scalar,
			fc.array(tie("value"), { maxLength: 20 }),
			fc.dictionary(fc.string(), tie("value"), { noNullPrototype: false, maxKeys: 20 }),
		),
	}));

	it("come back, and skipping ends where reading does", () => {
		fc.assert(
			fc.property(anyValue, (value) => {
				const encoded = write((writer) => writeValue(writer, value));
				const reader = new Reader(encoded);
				expect(readValue(reader)).toEqual(value);
				expect(reader.leftBytes).toBe(0);
				const skipper = new Reader(encoded);
				skipper.skip();
				expect(skipper.leftBytes).toBe(0);
			}),
		);
	});
});

describe("hostile data", () => {
	const readers: readonly (readonly [string, (encoded: Uint8Array) => unknown])[] = [
		["a struct", (encoded) => decode(target as Codec<unknown>, encoded)],
		["a value", (encoded) => readValue(new Reader(encoded))],
		["skipping", (encoded) => new Reader(encoded).skip()],
	];

	it.each(readers)("%s: any bytes are read or refused with MSGPACK_INVALID", (_, read) => {
		fc.assert(
			fc.property(fc.uint8Array({ maxLength: 60 }), (encoded) => {
				try {
					read(encoded);
				} catch (error) {
					expect(error).toMatchObject({ code: expect.stringMatching(/^MSGPACK_(INVALID|TRUNCATED)$/) });
				}
			}),
			{ numRuns: 3000 },
		);
	});

	it.each(readers)("%s: nesting has a limit", (_, read) => {
		const nested = new Uint8Array(1_000_000).fill(0x91);
		expect(() => read(nested)).toThrow(expect.objectContaining({ code: "MSGPACK_INVALID" }));
	});

	it.each(["dd ff ff ff ff", "df ff ff ff ff", "db ff ff ff ff", "c6 ff ff ff ff", "c9 ff ff ff ff 01"])(
		"the length %s is compared with what is there",
		(announced) => {
			const encoded = fromHex(announced.replaceAll(" ", ""));
			expect(() => new Reader(encoded).skip()).toThrow(expect.objectContaining({ code: "MSGPACK_TRUNCATED" }));
		},
	);

	it("a list may have a limit", () => {
		expect(() => decode(list(string, 2), encode(list(string), ["a", "b", "c"]))).toThrow("at most 2");
	});
});
