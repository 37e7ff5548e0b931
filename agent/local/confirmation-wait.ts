import type { Clock, Timer } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { CheckHealth } from "./check-health.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { createUnconfirmedCheck } from "./unconfirmed.ts";

/** Limits the wait for the next confirmation. A running registrator needs about a second for its first one. */
export const confirmationMsMax = 8_000;
/** The time is counted in these steps, so that it passes more slowly on a machine that is too busy to keep them. */
const stepMs = 500;

/**
 * After a quick restart of the agent, its containers are probably still running, but only the registrator knows. The
 * agent therefore writes nothing about such a container to the catalog until the registrator has registered or removed
 * it. If none is confirmed for `confirmationMsMax`, the remaining containers become critical in the catalog.
 */
export interface ConfirmationWait {
	/** Marks the containers as unconfirmed in the table, which is how the registrator learns that it has to act. */
	hold(containers: readonly LocalService[]): void;
	/** Returns whether the service's entry in the catalog must stay as it is. */
	isHeld(serviceId: string): boolean;
	/** Starts the time limit. Call it when the registrator can reach the agent. */
	startTimer(): void;
	/** Resolves when no service is held any longer. Call it after `hold`. */
	untilReleased(): Promise<void>;
	close(): void;
}

interface Dependencies {
	readonly table: RegistrationTable;
	readonly health: Pick<CheckHealth, "serviceChanged">;
	readonly clock: Clock;
	readonly logger: Logger;
}

export function createConfirmationWait({ table, health, clock, logger }: Dependencies): ConfirmationWait {
	/** The checks that mark the held services, by service ID. A service is released when its check leaves the table. */
	const marks = new Map<string, LocalCheck>();
	let released = Promise.resolve();
	let onReleased = () => {};
	let unsubscribe = () => {};
	let timer: Timer | undefined;

	function isHeld(serviceId: string): boolean {
		const mark = marks.get(serviceId);
		return mark !== undefined && table.checks.get(mark.current.checkId) === mark;
	}

	function release(): void {
		marks.clear();
		timer?.cancel();
		unsubscribe();
		onReleased();
	}

	function awaitProgress(heldCount: number, remainingMs: number): Timer {
		return clock.after(stepMs, () => {
			const count = [...marks.keys()].filter(isHeld).length;
			const leftMs = count < heldCount ? confirmationMsMax : remainingMs - stepMs;
			if (leftMs > 0) timer = awaitProgress(count, leftMs);
			else giveUp();
		});
	}

	function giveUp(): void {
		const unconfirmed = [...marks.keys()].filter(isHeld);
		release();

		for (const service of unconfirmed) {
			logger.warn("marking a container as critical because it was not confirmed; is the registrator running?", {
				service,
			});
			health.serviceChanged(service);
		}
	}

	return {
		hold(containers) {
			if (containers.length === 0) return;

			// The marks bypass `CheckHealth`, so that alias checks do not pass their status on to the catalog.
			for (const container of containers) {
				const mark = createUnconfirmedCheck(container);
				marks.set(container.content.id, mark);
				table.setCheck(mark);
			}

			released = new Promise((resolve) => {
				onReleased = resolve;
			});
			unsubscribe = table.onChange(() => {
				for (const serviceId of marks.keys()) {
					if (isHeld(serviceId)) return;
					marks.delete(serviceId);
				}
				release();
			});
		},

		isHeld,

		startTimer() {
			if (marks.size > 0) timer ??= awaitProgress(marks.size, confirmationMsMax);
		},

		untilReleased: () => released,
		close: release,
	};
}
