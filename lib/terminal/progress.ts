/** Shows the progress of a long-running command. It only writes to a terminal, so that scripts do not see it. */
export interface Progress {
	add(count: number): void;
	/** Removes the line from the terminal. */
	end(): void;
}

const redrawIntervalMs = 200;

/**
 * Shows a running count on stderr, followed by `label`, as in `12 of 40 (30 %) keys written`. The total is shown only
 * if it is known.
 */
export function createProgress(label: string, total?: number, terminal: ProgressTerminal = process.stderr): Progress {
	const startedMs = performance.now();
	let done = 0;
	let drawnAtMs = startedMs;
	let isShown = false;

	return {
		add(count) {
			done += count;
			const nowMs = performance.now();
			if (terminal.isTTY !== true || nowMs - drawnAtMs < redrawIntervalMs) return;

			drawnAtMs = nowMs;
			isShown = true;
			const totalSuffix =
				total === undefined ? "" : ` of ${total} (${Math.floor((done / Math.max(1, total)) * 100)} %)`;
			// `\r` returns to the start of the line, and `ESC [K` erases the rest of it.
			terminal.write(`\r${done}${totalSuffix} ${label}\u001b[K`);
		},

		end() {
			if (isShown) terminal.write("\r\u001b[K");
			isShown = false;
		},
	};
}

/** Shows the elapsed time of a single long call, starting after one second. */
export function showElapsedTime(label: string, terminal: ProgressTerminal = process.stderr): { end(): void } {
	if (terminal.isTTY !== true) return { end: () => {} };

	const startedMs = performance.now();
	let isShown = false;
	const timer = setInterval(() => {
		isShown = true;
		terminal.write(`\r${Math.round((performance.now() - startedMs) / 1000)} s ${label}\u001b[K`);
	}, 1000);

	return {
		end() {
			clearInterval(timer);
			if (isShown) terminal.write("\r\u001b[K");
		},
	};
}

/** The subset of `process.stderr` that the progress display uses. */
export interface ProgressTerminal {
	readonly isTTY?: boolean;
	write(text: string): unknown;
}
