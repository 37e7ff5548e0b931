import { decodeBatch } from "../../../agent/etcd/batch.ts";
import { decodeCommand, encodeCommand } from "../../../agent/fsm/index.ts";
import {
	encodeBatch,
	encodeSegmentHeader,
	entryHeaderBytes,
	type LogEntry,
} from "../../../agent/raft/segment-format.ts";
import { scanSegmentWithPauses } from "../../../agent/raft/segment-scan.ts";
import { decodeRequest, decodeResponse } from "../../../agent/raft/wire/messages.ts";
import { Reader } from "../../../lib/msgpack/index.ts";
import { vectors } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const segment = { path: "log", firstIndex: 5, last: true };
const isMessageRefusal = withCode("MSGPACK_INVALID", "MSGPACK_TRUNCATED", "RAFT_REQUEST_UNKNOWN");
const kinds = ["append", "vote", "snapshot", "timeout-now", "pre-vote"] as const;

const write = { operation: "cas", key: "a/b", index: 7, flags: 3n, value: Buffer.from("value") } as const;
const commands = [
	encodeCommand({ kind: "kv", write, origin: { timeMs: 1, author: "me", note: "why" } }),
	encodeCommand({ kind: "txn", operations: [{ ...write, kind: "kv", verb: "set", session: "" }] }),
	encodeCommand({ kind: "session-destroy", id: "x" }),
];

/** Fuzzes messages between servers, and the log on disk. */
export const target: Target = {
	bytesMax: 256 * 1024,
	*samples() {
		yield* vectors("raft", "requests", "responses");
		yield* commands;
		const entries = commands.map((command, at): LogEntry => ({ type: "command", term: 2, index: 5 + at, command }));
		const batches = entries.map((entry) => encodeBatch([entry], 9));
		yield Buffer.concat([encodeSegmentHeader({ firstIndex: 5, salt: 9 }), ...batches]);
	},
	async run(input, nextPass) {
		catchExpected(() => decodeRequest(input[0] ?? 0, new Reader(input, 1)), isMessageRefusal);
		for (const kind of kinds) {
			nextPass();
			catchExpected(() => decodeResponse(kind, new Reader(input)), isMessageRefusal);
		}

		nextPass();
		await scanInPasses(input, nextPass, withCode("LOG_CORRUPT", "LOG_FORMAT_UNKNOWN"));
		nextPass();
		await checkDamaged(input, nextPass);
		nextPass();

		// Checksums protect commands from corruption, so the strings in them are always valid JSON.
		const isBroken = withCode("DATA_NEWER", "BYTES_CUT_SHORT", "BYTES_INVALID");
		catchExpected(
			() => decodeCommand(input),
			(error) => isBroken(error) || error instanceof SyntaxError,
		);
		nextPass();
		catchExpected(
			() => decodeBatch("log/5", input),
			(error) => error instanceof RangeError || /is complete/.test(error.message),
		);
	},
};

/** Reads a segment, pausing as a server does. Returns undefined if the segment is rejected. */
async function scanInPasses(file: Buffer, nextPass: () => void, isExpected: (error: Error) => boolean) {
	return scanSegmentWithPauses(file, segment, async () => nextPass()).catch((error: Error) => {
		if (!isExpected(error)) throw error;
		return undefined;
	});
}

/** Appends the input to a complete entry, which must still be found. */
async function checkDamaged(input: Buffer, nextPass: () => void): Promise<void> {
	const whole = encodeBatch([{ type: "command", term: 1, index: 5, command: commands[0] as Uint8Array }], 9);
	const file = Buffer.concat([encodeSegmentHeader({ firstIndex: 5, salt: 9 }), whole, input]);
	const { entries } = (await scanInPasses(file, nextPass, withCode("LOG_CORRUPT"))) ?? {};
	if (entries !== undefined && entries[0]?.command.length !== whole.length - entryHeaderBytes)
		throw new Error("the whole entry is lost");
}
