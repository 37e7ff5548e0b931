/** The faults that tests tolerate. Each text is a part of one entry in docs/reference/known-issues.md. */
export const knownIssues = {
	"stop signal": "A few requests get 502 when a container stops",
	"held during a reload": "if it begins to wait during a reload",
	"held through two updates": "if a second update that reloads stops the new container",
	"held during a crash": "if the balancer crashes or cannot change HAProxy",
	"Docker restarts": "A restart of Docker interrupts",
	"handed back": "if it reaches a container on another machine that is just stopping",
	"killed stop-first": "A killed deployment can leave",
	"short keep-alive": "A POST gets 502 if the application closes",
	"HTTP/2 during a reload": "A reload of HAProxy refuses some HTTP/2 requests",
	"leader of two": "Removing the leader of two servers",
} as const;

/** The limits that tests tolerate. Each text is a part of the page that describes the limit. */
export const documentedLimits = {
	"lost machine": { page: "docs/reference/networking.md", text: "Requests to a machine that was just lost fail" },
	"unresponsive HAProxy": {
		page: "docs/reference/registrator.md",
		text: "While HAProxy does not reply there, a stopped container's address stays in use",
	},
	"broken page": { page: "docs/reference/deploy.md", text: "If a version's probe works but another page is broken" },
	"held under other rules": { page: "docs/reference/balancer.md", text: "cannot be redirected, and fail" },
	"old nginx": {
		page: "docs/reference/own-proxy.md",
		text: "a busy connection can lose a request at each reload",
	},
	"miscounted resets": { page: "docs/reference/balancer.md", text: "count some resets twice" },
} as const;

/** The failures that no balancer can prevent. Every other excuse is a known issue or a documented limit. */
type Unavoidable = "in flight" | "no instance" | "entrance down";

export type Excuse = Unavoidable | keyof typeof knownIssues | keyof typeof documentedLimits;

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
