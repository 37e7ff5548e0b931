import type { TxnOperation } from "../state/index.ts";
import type { ByteReader, ByteWriter } from "./bytes.ts";
import { newerDataError } from "./newer-data.ts";

/**
 * An operation's first byte is its position in this list, so the order must never change. The last two are KV
 * operations whose `secret` is true and false.
 */
const kinds = ["kv", "node", "service", "check", "session", "secret-kv", "unmarking-kv"] as const;

/**
 * Encodes the number of operations, then the kind and content of each. KV operations use binary fields; all others use
 * JSON.
 */
export function encodeTxnOperations(writer: ByteWriter, operations: readonly TxnOperation[]): void {
	writer.number(operations.length);
	for (const operation of operations) {
		writer.byte(kinds.indexOf(encodedKind(operation)));
		if (operation.kind === "kv") encodeKvOperation(writer, operation);
		else writer.text(JSON.stringify(operation));
	}
}

function encodedKind(operation: TxnOperation): (typeof kinds)[number] {
	if (operation.kind !== "kv" || operation.secret === undefined) return operation.kind;
	return operation.secret ? "secret-kv" : "unmarking-kv";
}

/** Decodes the operations of a transaction. Fails with `DATA_NEWER`, `BYTES_CUT_SHORT` or `BYTES_INVALID`. */
export function decodeTxnOperations(reader: ByteReader): readonly TxnOperation[] {
	const operations: TxnOperation[] = [];
	for (let remaining = reader.number(); remaining > 0; remaining--) operations.push(decodeOperation(reader));
	return operations;
}

function decodeOperation(reader: ByteReader): TxnOperation {
	const code = reader.byte();
	const kind = kinds[code];
	if (kind === undefined) throw newerDataError(`a transaction operation of type ${code}`);
	if (kind === "secret-kv" || kind === "unmarking-kv")
		return { ...decodeKvOperation(reader), secret: kind === "secret-kv" };
	return kind === "kv" ? decodeKvOperation(reader) : JSON.parse(reader.text());
}

function encodeKvOperation(writer: ByteWriter, operation: TxnOperation & { readonly kind: "kv" }): void {
	writer.text(operation.verb);
	writer.text(operation.key);
	writer.text(operation.session);
	writer.number(operation.index);
	writer.uint64(operation.flags);
	writer.bytes(operation.value);
}

function decodeKvOperation(reader: ByteReader): TxnOperation & { readonly kind: "kv" } {
	const verb = reader.text();
	const key = reader.text();
	const session = reader.text();
	const index = reader.number();
	const flags = reader.uint64();
	return { kind: "kv", verb, key, session, index, flags, value: reader.bytes() };
}
