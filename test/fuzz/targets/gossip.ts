import type { Framing } from "../../../agent/gossip/wire/framing.ts";
import { decodePacket, encodePacket } from "../../../agent/gossip/wire/packet.ts";
import { decodeTags } from "../../../agent/gossip/wire/serf-messages.ts";
import { encodeStream, StreamReader } from "../../../agent/gossip/wire/stream.ts";
import { fakeRandom } from "../../../lib/env/testing/index.ts";
import { vectors } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const framing: Framing = {
	random: fakeRandom(1),
	label: "",
	keyring: undefined,
	verifyIncoming: true,
	verifyOutgoing: true,
	compress: true,
};
const isRefusal = withCode("GOSSIP_PACKET", "GOSSIP_LABEL", "LZW_INVALID", "MSGPACK_INVALID", "MSGPACK_TRUNCATED");

/** Fuzzes packets and streams between members. Encryption is off, because it would reject every mutated input. */
export const target: Target = {
	bytesMax: 64 * 1024,
	samples: () => [...vectors("memberlist", "messages", "wrappers", "streams"), ...vectors("serf", "messages", "tags")],
	run(given) {
		// Buffers and other arrays look different as JSON.
		const input = new Uint8Array(given);
		decodeTags(input);
		const messages = catchExpected(() => decodePacket(input, framing), isRefusal);
		const isUsual = messages !== undefined && messages.length > 0 && messages.length < 256;

		if (isUsual && messages.reduce((sum, { length }) => sum + length + 2, 0) < 60_000) {
			const again = decodePacket(encodePacket(messages, framing, { crc: true }), framing);
			if (!same(again, messages)) throw new Error("the messages of a packet change when they are sent again");
		}

		const whole = catchExpected(() => new StreamReader(framing).push(input), isRefusal);
		if (whole === undefined) return;
		const reader = new StreamReader(framing);
		const half = input.length >> 1;
		const inParts = reader.push(input.subarray(0, half)) ?? reader.push(input.subarray(half));
		if (JSON.stringify(inParts) !== JSON.stringify(whole)) throw new Error("a stream in two parts has another message");

		const sent = new StreamReader(framing).push(encodeStream(whole, framing));
		if (JSON.stringify(sent, emptySourceAsNull) !== JSON.stringify(whole, emptySourceAsNull))
			throw new Error("the message of a stream changes when it is sent again");
	},
};

/** An empty `SourceAddr` is not sent, as in memberlist, and a missing one is read as null. */
function emptySourceAsNull(key: string, value: unknown): unknown {
	return key === "SourceAddr" && value instanceof Uint8Array && value.length === 0 ? null : value;
}

function same(a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean {
	return a.length === b.length && a.every((message, at) => Buffer.compare(message, b[at] ?? new Uint8Array()) === 0);
}
