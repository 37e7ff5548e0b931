/** Decides whether the log of a starting container shows progress. Does no I/O. */
import type { Container, LogLine } from "./container.ts";

/** The log must have new lines within this time. */
export const progressMs = 30_000;
/** An application logs a request when it responds, so only the end of a slow health check explains a line. */
const echoMs = 500;

/** The end of one run of Docker's health check. */
interface Check {
	readonly fromMs: number;
	readonly untilMs: number;
}

const wasLoggedDuring = ({ atMs }: LogLine, { fromMs, untilMs }: Check) => fromMs <= atMs && atMs <= untilMs;

export class LogProgress {
	/** Docker keeps only the last five. */
	readonly #checks = new Map<string, Check>();

	/** Records the health checks of a container. Their requests fill an access log, but are no progress. */
	addChecks({ State }: Container): void {
		for (const { Start, End } of State.Health?.Log ?? []) {
			const untilMs = Date.parse(End);
			this.#checks.set(End, { fromMs: Math.max(Date.parse(Start), untilMs - echoMs), untilMs });
		}
	}

	isShownBy(recent: readonly LogLine[]): boolean {
		const lines = this.#withoutEchoes(recent);

		// A container that mostly repeats itself is waiting for something.
		return new Set(lines.map(({ text }) => text)).size > lines.length / 2;
	}

	#withoutEchoes(lines: readonly LogLine[]): readonly LogLine[] {
		const firstMs = lines[0]?.atMs ?? Infinity;
		const checks = [...this.#checks.values()].filter(({ untilMs }) => untilMs >= firstMs);

		// A line can meet a check by chance, but a program that logs its checks does so every time.
		const logsChecks = checks.every((check) => lines.some((line) => wasLoggedDuring(line, check)));
		return logsChecks ? lines.filter((line) => !checks.some((check) => wasLoggedDuring(line, check))) : lines;
	}
}
