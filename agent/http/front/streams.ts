import type { OpenStream, QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import { errorEvent } from "../wire/event-frames.ts";
import type { AboutRequest, StreamPart } from "./messages.ts";
import { chunkOf } from "./stream-parts.ts";
import type { VersionReader } from "./versions.ts";

/** Number of bytes that are written before other tasks get a turn. */
const bytesPerTurn = 1024 * 1024;
/** The system call of a write takes as long as copying this many bytes. */
const bytesPerWrite = 4 * 1024;

export interface StreamsParts {
	readonly versions: Pick<VersionReader, "rulesNow" | "isConfirmed">;
	/** Sends a request with these header lines to the main thread, and returns its number. The answer must arrive later. */
	readonly ask: (request: QuickRequest, lines: string, connection: QuickConnection) => number;
	readonly send: (message: { readonly kind: "more" | "cancel"; readonly request: number }) => void;
}

/** One stream of the main thread, and the clients that get its events. */
interface Feed {
	/** The number of the request to the main thread. */
	readonly number: number;
	/** The question, which is the same for all clients that may share a feed. */
	readonly name: string;
	readonly members: Set<Member>;
	/** The value of `VersionReader.rulesNow` before the next event is made, and before the last one with an ID was made. */
	rules: number;
	rulesOfId: number;
	/** Its key in `Streams.#joinable`, while it is there. */
	position: string | undefined;
	/** Whether it asks for the next part only when one of its clients has read the last one. */
	isPaused: boolean;
}

/** One client's stream. */
interface Member {
	readonly request: QuickRequest;
	/** The header lines without `Last-Event-ID`. */
	readonly lines: string;
	readonly connection: QuickConnection;
	/** Undefined while the client is too slow for the others. */
	feed: Feed | undefined;
	lastId: string;
	hasHead: boolean;
	/** Whether the client has only the beginning of an event. */
	isInEvent: boolean;
}

/**
 * The event streams of a thread's quick connections. Each client begins with a feed of its own, so the main thread checks its rights and makes its
 * first event. Clients with the same question that have reached the same index then share one feed, so that a change costs the main thread the same
 * for one client and for thousands.
 */
export class Streams {
	readonly #parts: StreamsParts;
	readonly #feeds = new Map<number, Feed>();
	/** The feeds that are between two events. */
	readonly #joinable = new Map<string, Feed>();
	/** The parts that are being written. Each step writes to one client and yields the number of bytes. */
	readonly #deliveries = new Set<Iterator<number, void>>();

	constructor(parts: StreamsParts) {
		this.#parts = parts;
	}

	/** Answers a request for a stream, or continues a stream that another thread has begun. */
	add(request: QuickRequest, exchange: QuickExchange): void {
		const { connection, isContinued } = exchange;
		const { lines, headers } = request.head;
		const member: Member = {
			request,
			lines: lines
				.split("\r\n")
				.filter((line) => !/^last-event-id:/i.test(line))
				.join("\r\n"),
			connection,
			feed: undefined,
			lastId: String(headers["last-event-id"] ?? ""),
			hasHead: isContinued,
			isInEvent: false,
		};
		if (isContinued) connection.beginStream(undefined, this.#streamOf(member));
		exchange.onGone(() => this.#remove(member));
		this.#open(member, lines);
	}

	/** Receives a message of the main thread. Returns false if it does not belong to an open stream. */
	receive(message: AboutRequest): boolean {
		const feed = this.#feeds.get(message.request);
		if (feed === undefined) return false;
		this.#closeToOthers(feed);
		if (message.kind !== "stream-part") this.#feeds.delete(feed.number);
		this.#deliveries.add(message.kind === "stream-part" ? this.#deliver(feed, message) : end(feed, message));
		if (this.#deliveries.size === 1) setImmediate(this.#write);
		return true;
	}

	#open(member: Member, lines: string): void {
		const { versions, ask } = this.#parts;
		const { request, connection } = member;
		const rules = versions.rulesNow();
		member.feed = {
			number: ask(request, lines, connection),
			// The agent lists the programs that wait, by their address and some of their headers.
			name: `${connection.remoteAddress}\n${request.url}\n${member.lines}`,
			...{ members: new Set([member]), rules, rulesOfId: rules, position: undefined, isPaused: false },
		};
		this.#feeds.set(member.feed.number, member.feed);
	}

	#streamOf(member: Member): OpenStream {
		return {
			onDrain: () => {
				if (member.feed === undefined) this.#open(member, linesForRest(member));
				else if (member.feed.isPaused) this.#askForMore(member.feed);
			},
			requestForRest: () =>
				member.isInEvent ? undefined : `GET ${member.request.url} HTTP/1.1\r\n${linesForRest(member)}\r\n\r\n`,
		};
	}

	readonly #write = (): void => {
		let bytes = 0;
		for (const delivery of this.#deliveries) {
			for (let step = delivery.next(); step.done !== true; step = delivery.next()) {
				bytes += bytesPerWrite + step.value;
				if (bytes < bytesPerTurn) continue;
				// The other feeds come first in the next turn.
				this.#deliveries.delete(delivery);
				this.#deliveries.add(delivery);
				setImmediate(this.#write);
				return;
			}
			this.#deliveries.delete(delivery);
		}
	};

	*#deliver(feed: Feed, { part, isShareable }: Extract<AboutRequest, { kind: "stream-part" }>): Iterator<number, void> {
		const bytes = Buffer.from(part.chunk.buffer, part.chunk.byteOffset, part.chunk.byteLength);
		for (const member of feed.members) {
			this.#send(member, part, bytes);
			if (feed.members.size > 1) member.connection.readsInRow++;
			yield bytes.length;
		}
		const [first] = feed.members;
		if (first === undefined) return;
		// The first part does not say whether the client has the present state.
		if (isShareable && part.endsEvent && part.head === undefined) {
			if (part.id !== undefined) feed.rulesOfId = feed.rules;
			feed.rules = this.#parts.versions.rulesNow();
			if (this.#joinOther(feed, first.lastId)) return;
		}
		this.#askForMore(feed);
	}

	#send(member: Member, { head, id, endsEvent }: StreamPart, bytes: Buffer): void {
		const { connection } = member;
		if (head !== undefined) {
			if (member.hasHead) return;
			member.hasHead = true;
			connection.beginStream(head, this.#streamOf(member));
		} else if (connection.needsDrain && !member.isInEvent) {
			// It gets a feed of its own when it has read everything, so that it delays no other client, and nothing accumulates.
			this.#remove(member);
			return;
		}
		connection.writeChunk(bytes);
		member.isInEvent = !endsEvent;
		member.lastId = id ?? member.lastId;
	}

	/** Moves the clients to a feed with the same question and index. Returns false if none exists; then later ones may join this one. */
	#joinOther(feed: Feed, id: string): boolean {
		// With other rights, the same index can stand for another answer.
		if (feed.rulesOfId !== feed.rules || !this.#parts.versions.isConfirmed()) return false;
		const position = `${feed.rules}\n${id}\n${feed.name}`;
		const other = this.#joinable.get(position);
		if (other === undefined) {
			feed.position = position;
			this.#joinable.set(position, feed);
			return false;
		}
		for (const member of feed.members) {
			this.#remove(member);
			member.feed = other;
			other.members.add(member);
		}
		if (other.isPaused) this.#askForMore(other);
		return true;
	}

	#askForMore(feed: Feed): void {
		feed.isPaused = true;
		for (const { connection } of feed.members) {
			if (connection.needsDrain) continue;
			feed.isPaused = false;
			this.#parts.send({ kind: "more", request: feed.number });
			return;
		}
	}

	#closeToOthers(feed: Feed): void {
		if (feed.position !== undefined) this.#joinable.delete(feed.position);
		feed.position = undefined;
	}

	#remove(member: Member): void {
		const { feed } = member;
		if (feed === undefined) return;
		member.feed = undefined;
		feed.members.delete(member);
		if (feed.members.size > 0) return;
		this.#closeToOthers(feed);
		if (this.#feeds.delete(feed.number)) this.#parts.send({ kind: "cancel", request: feed.number });
	}
}

/** Returns the header lines that ask for the events which the client does not have yet. */
function linesForRest({ lines, lastId }: Member): string {
	return lastId === "" ? lines : `${lines}\r\nLast-Event-ID: ${lastId}`;
}

/** Ends the answers of a feed that has ended, failed or was refused. */
function* end({ members }: Feed, message: Exclude<AboutRequest, { kind: "stream-part" }>): Iterator<number, void> {
	for (const { connection, hasHead } of members) {
		if (message.kind === "drop") connection.destroy();
		else if (message.kind === "stream-end") connection.endStream();
		else if (hasHead) {
			const text = message.body?.content;
			connection.writeChunk(chunkOf([errorEvent(typeof text === "string" ? text : "the stream was refused")]));
			connection.endStream();
		} else connection.write(message.head, message.body && { ...message.body, contentType: "", isCompressed: false });
		yield 0;
	}
}
