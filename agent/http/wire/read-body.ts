import type { IncomingMessage } from "node:http";
import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import { DiscoError } from "../../../lib/errors.ts";

/**
 * A body that is too large is still read to the end if it is at most this many times the limit, so that the client
 * receives the error response and the connection stays open.
 */
const slackFactor = 2;
const noBytes = new Uint8Array();
/**
 * Maximum total size of the bodies that are being read. Without this limit, thousands of clients that each send half a
 * megabyte could exhaust the memory.
 */
const readingBytesMax = 256 * 1024 * 1024;
let readingBytes = 0;

/** A body and its size. `bytes` is empty if the body was longer than the limit. */
export interface ReadBody {
	readonly bytes: Uint8Array;
	readonly size: number;
}

/** Returns whether a request has a body (RFC 9112 section 6). */
export function hasBody({ headers }: IncomingMessage): boolean {
	return headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
}

/**
 * Reads a body of at most `sizeMax` bytes. For a longer body, it returns only the size, and if the body is more than
 * twice as long, it does not even wait for its end. Fails with `HTTP_CLIENT_GONE` if the connection breaks, or with
 * `BODIES_TOO_LARGE` while too much data is being read from other clients.
 */
export function readBody(request: IncomingMessage, sizeMax: number): Promise<ReadBody> {
	const declared = Number(request.headers["content-length"] ?? 0);
	if (declared > sizeMax * slackFactor) return Promise.resolve({ bytes: noBytes, size: declared });

	return new Promise((resolve, reject) => {
		let chunks = new ByteQueue();
		let size = 0;
		let heldBytes = 0;
		const release = () => {
			readingBytes -= heldBytes;
			heldBytes = 0;
		};
		request.on("close", release);

		request.on("data", (chunk: Buffer) => {
			size += chunk.length;
			if (size <= sizeMax && readingBytes + chunk.length <= readingBytesMax) {
				chunks.push(chunk);
				heldBytes += chunk.length;
				readingBytes += chunk.length;
			} else {
				// Discard the body. If it is within its own limit, the cause is the limit for all bodies together.
				if (chunks.sizeBytes > 0) chunks = new ByteQueue();
				release();
				if (size <= sizeMax) reject(bodiesTooLarge());
			}
			if (size > sizeMax * slackFactor) resolve({ bytes: noBytes, size });
		});

		request.on("end", () => {
			release();
			if (size > sizeMax) {
				resolve({ bytes: noBytes, size });
				return;
			}

			resolve({ bytes: chunks.takeAll(), size });
		});

		request.on("error", (error) => reject(new DiscoError("HTTP_CLIENT_GONE", error.message, { cause: error })));
	});
}

/** Counts a fully read body against the memory limit until `use` has finished. Fails with `BODIES_TOO_LARGE`. */
export async function withReservedBytes<Result>(sizeBytes: number, use: () => Promise<Result>): Promise<Result> {
	if (readingBytes + sizeBytes > readingBytesMax) throw bodiesTooLarge();

	readingBytes += sizeBytes;
	try {
		return await use();
	} finally {
		readingBytes -= sizeBytes;
	}
}

function bodiesTooLarge(): DiscoError {
	return new DiscoError(
		"BODIES_TOO_LARGE",
		"this agent is receiving too much data from other clients; try again later",
		{
			retryable: true,
		},
	);
}
