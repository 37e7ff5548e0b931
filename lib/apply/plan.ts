import type { Clock, Timer } from "../env/index.ts";

/** Ends after `pauseMs`, or as soon as `until` holds. With neither, it never ends. */
export interface Wait {
	readonly pauseMs?: number | undefined;
	readonly until?: () => boolean;
}

/** A sequence of steps that yields whenever it has to wait. Its position and its local variables are its state. */
export type Plan = AsyncGenerator<Wait, void>;

type State =
	| { readonly kind: "waiting"; readonly plan: Plan; readonly until?: Wait["until"]; readonly timer?: Timer }
	| { readonly kind: "running"; readonly plan: Plan }
	| { readonly kind: "ended" };

const always = () => true;

/** Follows one plan at a time. Its owner chooses the moment of each step, so that steps overlap with nothing else. */
export class PlanRunner {
	readonly #clock: Clock;
	readonly #onDue: () => void;
	#state: State = { kind: "ended" };
	#isStopped = false;

	constructor(clock: Clock, onDue: () => void) {
		this.#clock = clock;
		this.#onDue = onDue;
	}

	get isStopped(): boolean {
		return this.#isStopped;
	}

	get isDue(): boolean {
		return this.#state.kind === "waiting" && this.#state.until?.() === true;
	}

	/** Replaces the plan. The new one begins when `until` holds. */
	follow(plan: Plan, until: () => boolean = always): void {
		this.#end();
		this.#state = { kind: "waiting", plan, until };
	}

	/** Runs the plan up to its next wait, if it is due. */
	async advance(): Promise<void> {
		if (this.#state.kind !== "waiting" || !this.isDue) return;
		const { plan, timer } = this.#state;
		timer?.cancel();

		const running = { kind: "running", plan } as const;
		this.#state = running;
		const next = await plan.next();
		if (this.#state !== running) return;

		if (next.done || this.#isStopped) this.#state = { kind: "ended" };
		else this.#wait(plan, next.value);
	}

	#wait(plan: Plan, { pauseMs, until }: Wait): void {
		const resume = () => {
			this.follow(plan);
			this.#onDue();
		};
		const timer = pauseMs === undefined ? {} : { timer: this.#clock.after(pauseMs, resume) };
		this.#state = { kind: "waiting", plan, until, ...timer };
	}

	/** Ends the plan at its next wait. A step that is due may still be taken. */
	stop(): void {
		this.#isStopped = true;
		if (this.#state.kind === "waiting" && this.#state.until !== always) this.#end();
	}

	#end(): void {
		if (this.#state.kind === "waiting") this.#state.timer?.cancel();
		this.#state = { kind: "ended" };
	}
}
