import { assert } from "../../../lib/errors.ts";
import type { WatchSet } from "../../endpoints/index.ts";
import { headOf, ParsedExchange } from "../quick/parsed-exchange.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import { type FrontBody, ownBytes, type StreamPart } from "./messages.ts";
import { notesFor } from "./notes.ts";
import { minIndexOf } from "./questions.ts";
import { partsOf } from "./stream-parts.ts";

/** The connection of a request, which belongs to a front thread. */
interface FrontConnection {
	readonly remoteAddress: string;
	readonly remotePort: number;
	/** Sends an answer. `notes` says what it depends on. */
	answer(
		head: string,
		body: FrontBody | undefined,
		repeat: { readonly notes: WatchSet | undefined; readonly isRepeatable: boolean },
	): void;
	/** Sends a part of an event stream, or its end. Absent if the request cannot ask for one. */
	stream?(part: StreamPart | undefined, isShareable: boolean): void;
}

/** A request that a front thread could not answer. */
export class FrontExchange extends ParsedExchange {
	readonly #connection: FrontConnection;
	readonly notes: WatchSet | undefined;
	#isRepeatable: boolean;
	/** Whether clients with the same address and question may get the events of this stream. */
	#isShareable = true;
	#onMore: (() => void) | undefined;

	constructor(request: QuickRequest, connection: FrontConnection) {
		super(request);
		this.#connection = connection;
		this.notes = notesFor(request);
		this.#isRepeatable = this.notes !== undefined;
	}

	/** An answer that depends on the address is not repeated for other clients. */
	get remoteAddress(): string {
		this.#isRepeatable = false;
		return this.#connection.remoteAddress;
	}

	/** The client's address, for uses that do not change the answer. */
	get clientAddress(): string {
		return this.#connection.remoteAddress;
	}

	get remotePort(): number {
		return this.#connection.remotePort;
	}

	repeatNot(): void {
		this.#isShareable = false;
		this.#isRepeatable = false;
	}

	answer(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		if (this.isGone) return;
		const index = headers[headers.indexOf("X-Consul-Index") + 1];
		// When the time of a blocking query is over, its answer has no newer index. Repeating it would not wait.
		const isNews = Number(index) > minIndexOf(this.request.search);
		this.#connection.answer(headOf(status, headers), body && bodyFor(body), {
			notes: this.notes,
			isRepeatable: this.#isRepeatable && isNews,
		});
	}

	override async stream(
		status: number,
		headers: readonly string[],
		pieces: AsyncIterable<Uint8Array | string>,
	): Promise<void> {
		const connection = this.#connection;
		assert(connection.stream !== undefined, "the request has asked for a stream");
		for await (const part of partsOf(headOf(status, headers), pieces)) {
			if (this.isGone) return;
			connection.stream(part, this.#isShareable && !part.isError);
			await new Promise<void>((resolve) => {
				this.#onMore = resolve;
			});
		}
		if (!this.isGone) connection.stream(undefined, false);
	}

	/** Lets a stream make its next part. */
	more(): void {
		this.#onMore?.();
	}

	override gone(): void {
		super.gone();
		this.more();
	}
}

function bodyFor({ content, byteLength, isAscii }: EncodedBody): FrontBody {
	if (typeof content === "string") return { content, byteLength, isAscii };
	const bytes = content instanceof Uint8Array ? ownBytes(content) : content.map(ownBytes);
	return { content: bytes, byteLength, isAscii };
}
