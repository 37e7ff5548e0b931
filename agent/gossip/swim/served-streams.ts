import type { Connection } from "../../../lib/env/index.ts";

const streamsMax = 128;
/** Maximum total size of the data received on all streams. It leaves room for two messages of the largest size. */
const bytesMax = 40 * 1024 * 1024;

type Stream = Pick<Connection, "remote" | "close">;

/**
 * Limits the number and total size of incoming streams. A message can only be authenticated once it is complete, so
 * these limits keep an outsider from exhausting memory or crowding out members.
 */
export class ServedStreams {
	/** The number of bytes received on each stream, oldest stream first. */
	readonly #sizes = new Map<Stream, number>();
	#bytes = 0;

	/**
	 * Returns whether the stream may be served. If all slots are taken, closes a stream from the host that has the most,
	 * provided that this host would still have at least as many as the new stream's host. Otherwise, the new stream is
	 * rejected.
	 */
	admit(stream: Stream): boolean {
		if (this.#sizes.size >= streamsMax) {
			const counts = new Map<string, number>();
			const countForHost = ({ remote }: Stream) => counts.get(remote.host) ?? 0;
			for (const candidate of this.#sizes.keys()) counts.set(candidate.remote.host, countForHost(candidate) + 1);
			const busiest = this.#maxBy(countForHost);
			if (countForHost(busiest) <= countForHost(stream) + 1) return false;
			this.#close(busiest);
		}

		this.#sizes.set(stream, 0);
		return true;
	}

	/** Counts a received chunk, and closes the largest stream if the total exceeds the limit. */
	received(stream: Stream, bytes: number): void {
		const size = this.#sizes.get(stream);
		if (size === undefined) return;
		this.#sizes.set(stream, size + bytes);
		this.#bytes += bytes;
		if (this.#bytes > bytesMax) this.#close(this.#maxBy((candidate) => this.#sizes.get(candidate) ?? 0));
	}

	ended(stream: Stream): void {
		this.#bytes -= this.#sizes.get(stream) ?? 0;
		this.#sizes.delete(stream);
	}

	#maxBy(measure: (stream: Stream) => number): Stream {
		return [...this.#sizes.keys()].reduce((best, candidate) => (measure(candidate) > measure(best) ? candidate : best));
	}

	#close(stream: Stream): void {
		this.ended(stream);
		void stream.close();
	}
}
