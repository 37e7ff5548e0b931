/** The faults that tests tolerate. Each text is a part of one entry in docs/reference/known-issues.md. */
export const knownIssues = {
	"stop signal": "A few requests arrive after the stop signal",
	"held during a reload": "Held requests get 503 if they begin to wait during a reload",
	"held under other rules": "Held requests fail if the replacement has",
	"held through two updates": "if a second update stops the starting replacement",
	"held during a crash": "if the balancer crashes or cannot change HAProxy",
	"next owner of an address": "A request reaches another container",
	"Docker restarts": "A restart of Docker interrupts",
	"handed back": "A request that meets a stopping container on another machine",
	"lost machine": "Requests to a lost machine fail",
	"broken page": "A version with one broken page",
	"killed stop-first": "A killed deployment can leave",
	"short keep-alive": "A POST gets 502 if the application closes",
	"HTTP/2 during a reload": "A reload refuses some HTTP/2 streams",
	"old nginx": "A reload closes a kept connection just as",
	"miscounted resets": "The number of resets",
	"leader of two": "Removing the leader of two servers",
} as const;

/** The failures that no balancer can prevent. Every other excuse is a known issue. */
type Unavoidable = "in flight" | "no instance" | "entrance down";

export type Excuse = Unavoidable | keyof typeof knownIssues;

const describe = (excuse: Excuse, count: number) =>
	`excused ${count}: ${excuse}${excuse in knownIssues ? " (known issue)" : ""}`;

export function printExcused(excuse: Excuse, count: number): void {
	if (count > 0) console.info(describe(excuse, count));
}

/** Counts how often a test has used each excuse. */
export class ExcuseCounts {
	readonly #counts = new Map<Excuse, number>();

	add(excuse: Excuse, count = 1): void {
		if (count > 0) this.#counts.set(excuse, (this.#counts.get(excuse) ?? 0) + count);
	}

	toString(): string {
		const lines = [...this.#counts].map(([excuse, count]) => describe(excuse, count));
		return lines.join("\n") || "excused nothing";
	}
}
