import { FrameReader } from "../../../agent/rpc/wire/frame-reader.ts";
import { argumentParser } from "../../../agent/rpc/wire/message-parser.ts";
import { methods } from "../../../agent/rpc/wire/methods.ts";
import {
	type Codec,
	decode,
	encode,
	Reader,
	readInSteps,
	readValue,
	type Value,
	Writer,
	writeValue,
} from "../../../lib/msgpack/index.ts";
import { vectors } from "../samples.ts";
import { catchExpected, inPasses, type Target, withCode } from "../target.ts";

/** Request codecs are at even positions, and reply codecs at odd ones. */
const codecs = Object.values(methods).flatMap(({ argument, reply }) => [argument, reply]) as Codec<unknown>[];
const isRefusal = withCode("MSGPACK_INVALID", "MSGPACK_TRUNCATED", "MESSAGE_TOO_LARGE");
/** Larger messages are only read. */
const comparedMax = 4096;
/** A stream delivers at most its window in one turn of the event loop. */
const windowBytes = 256 * 1024;

function sample(codec: unknown, value: Value): Buffer {
	const writer = new Writer(1024);
	writeValue(writer, value);
	return Buffer.concat([Buffer.of(codecs.indexOf(codec as Codec<unknown>)), writer.finish()]);
}

const many = (count: number, value: Value) => Array<Value>(count).fill(value);

/** Registrations that put nearly the maximum number of values into a single field. */
const longParts: readonly Value[] = [
	{ Service: { Tags: many(260_000, "a") } },
	{ Service: { Proxy: { Config: { a: [many(260_000, "a")] } } } },
	{ Service: { Proxy: { Upstreams: many(260_000, null) } } },
	{ Checks: [{ Definition: { Header: { a: many(260_000, "a") } } }] },
	{ Unknown: many(260_000, []) },
];

/** Fuzzes the messages of the datacenter's endpoints (the first byte selects the type), and the frames around them. */
export const target: Target = {
	bytesMax: 2 * 1024 * 1024,
	*samples() {
		yield* vectors("consul-rpc", "yamux");
		for (const hex of vectors("consul-rpc", "requests", "responses", "rpc")) {
			for (let type = 0; type < codecs.length; type++) {
				const read = catchExpected(() => decode(codecs[type] as Codec<unknown>, hex), isRefusal);
				if (read !== undefined && read !== null && JSON.stringify(read, plain).length > hex.length / 2) {
					yield Buffer.concat([Buffer.of(type), hex]);
					break;
				}
			}
		}

		const names = Object.fromEntries(Array.from({ length: 4096 }, (_, number) => [`a${number}`, ""]));
		yield sample(methods.register.argument, { NodeMeta: names });
		yield sample(methods.register.argument, { Checks: many(16_000, {}) });
		for (const long of longParts) yield sample(methods.register.argument, long);
		yield sample(methods.serviceNodes.reply, { ServiceNodes: [{ ServiceTags: many(1_000_000, "a") }] });
		yield sample(methods.serviceNodes.reply, { ServiceNodes: many(100_000, { Node: "a" }) });
	},
	run(input, nextPass) {
		const frames = new FrameReader({
			onHeader: ({ length }) => length,
			onBody: () => undefined,
			onEnd: () => undefined,
		});

		catchExpected(() => {
			for (let at = 0; at < input.length; at += windowBytes, nextPass())
				frames.push(input.subarray(at, at + windowBytes));
		}, withCode("YAMUX_INVALID"));

		nextPass();
		const type = (input[0] ?? 0) % codecs.length;
		const codec = codecs[type] as Codec<unknown>;
		const body = input.subarray(1);
		const request = () => readInWindows(codec, body, nextPass);
		const inSteps = () => inPasses(readInSteps(codec, new Reader(body)), nextPass);

		if (body.length > comparedMax) return void catchExpected(type % 2 === 0 ? request : inSteps, isRefusal);
		catchExpected(() => readValue(new Reader(body)), isRefusal);
		nextPass();

		const read = catchExpected(request, isRefusal);
		if (read === undefined) return;
		nextPass();

		const encoded = encode(codec, read);
		nextPass();
		if (Buffer.compare(encoded, encode(codec, inSteps())) !== 0)
			throw new Error("a message differs when it is read in steps");
		nextPass();

		const again = encode(codec, decode(codec, encoded));
		if (Buffer.compare(encoded, again) !== 0) throw new Error("a message changes when it is sent again");
	},
};

/** Reads a request that arrives window by window. */
function readInWindows(codec: Codec<unknown>, body: Buffer, nextPass: () => void): unknown {
	const parse = argumentParser(codec);
	const argumentOf = ({ value }: ReturnType<typeof parse>) => {
		if ("refusal" in value) throw value.refusal;
		return "steps" in value ? inPasses(value.steps, nextPass) : value.argument;
	};
	for (let end = windowBytes; end < body.length; end += windowBytes, nextPass()) {
		const read = catchExpected(() => parse(body.subarray(0, end), 0), withCode("MSGPACK_TRUNCATED"));
		if (read !== undefined) return argumentOf(read);
	}
	return argumentOf(parse(body, 0));
}

function plain(_key: string, value: unknown): unknown {
	return typeof value === "bigint" ? String(value) : value;
}
