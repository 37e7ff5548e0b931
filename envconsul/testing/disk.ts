import { DiscoError } from "../../lib/errors.ts";
import type { OpenFile } from "../runner/system.ts";

/** The variables file and its marker, which outlast a run of the tool. */
export class ModelDisk {
	text: string | undefined;
	foreignCopy: string | undefined;
	isFull = false;
	/** Whether somebody has replaced the file and put it back since the tool last looked. */
	wasReplaced = false;
	#marker: { readonly change: string; readonly used: number } | undefined;

	/** The value of `A` in the file. */
	get value(): string | undefined {
		return this.text?.match(/^A=(.*)\n$/)?.[1];
	}

	/** Returns one run's view of the file. Each asynchronous step first awaits `whileAlive`. */
	open(path: string, whileAlive: () => Promise<void>): OpenFile {
		let entry: { ours: string; seen: string | undefined; rewrites: number } | undefined;
		const isForeign = () => entry !== undefined && this.text !== entry.seen && this.text !== entry.ours;
		const step = <Result>(run: () => Result) => whileAlive().then(run);
		const setMarker = () => {
			this.#marker ??= { change: "", used: 0 };
		};

		return {
			path,
			isStream: () => false,
			read: () => (this.text === undefined ? undefined : Buffer.from(this.text)),
			recordEmptySources: whileAlive,
			write: (content, isPending) =>
				step(() => {
					if (this.isFull) throw new DiscoError("FILE_NOT_WRITTEN", "the disk is full");
					if (isPending) setMarker();
					const text = Buffer.from(content).toString();
					this.text = text;
					entry = { ours: text, seen: text, rewrites: entry?.ours === text ? entry.rewrites : 0 };
				}),

			mark: {
				path: "marker",
				exists: () => this.#marker !== undefined,
				clear: () =>
					step(() => {
						this.#marker = undefined;
					}),
				recordFor: (parts) => {
					const change = parts.join();
					return {
						read: () => (this.#marker?.change === change ? this.#marker.used : 0),
						write: (used) =>
							step(() => {
								this.#marker = { change, used };
							}),
					};
				},
			},

			written: {
				look: () => step(() => entry && ({ isForeign: isForeign() } as never)),
				compare: () =>
					step(() => {
						if (entry !== undefined && !isForeign()) entry.rewrites = 0;
						const { wasReplaced } = this;
						this.wasReplaced = false;
						const mayRewrite = isForeign() && (entry?.rewrites ?? 0) < 3;
						return { foreign: isForeign() ? [path] : [], mayRewrite, wasReplaced };
					}),
				keepForeign: () =>
					step(() => {
						if (entry !== undefined) entry.rewrites++;
						this.foreignCopy = this.text ?? this.foreignCopy;
					}),
				allowEditsByCommand: () => () =>
					step(() => {
						if (entry !== undefined && this.text?.endsWith("# edited\n")) entry.seen = this.text;
					}),
			},
		};
	}
}
