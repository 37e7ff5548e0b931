import { type Client, isClientError, isHttpStatus } from "../../../../client/index.ts";
import { serviceMaintenancePrefix } from "../../../../lib/api/index.ts";
import { replacementReason } from "../../../../lib/catalog/deployments.ts";

/** `drain` expires soon after the command exits, `hold` ends with the command, and `pause` lasts until the next run. */
export type MaintenanceMode = "drain" | "hold" | "pause" | "off";

const ttls = { drain: "15s", hold: "15s", pause: "480h" };
const renewMs = 3_000;

/**
 * Takes instances out of rotation with a maintenance check that has a TTL. The registrator leaves the check alone while
 * we renew it, and removes it once it expires, so that a killed command never leaves a route without an instance.
 */
export class Maintenance {
	readonly #agent: Client["agent"];
	readonly #modes = new Map<string, MaintenanceMode>();
	#renewal: NodeJS.Timeout | undefined;

	constructor(client: Client) {
		this.#agent = client.agent;
	}

	/**
	 * Sets the maintenance mode of instances. Maintenance that an operator started is left alone; maintenance from an
	 * interrupted run is taken over.
	 */
	async set(ids: readonly string[], mode: MaintenanceMode): Promise<void> {
		const checks = await this.#agent.checks();

		for (const id of ids) {
			const check = checks[maintenanceCheckId(id)];
			if (check !== undefined && check.Notes !== replacementReason) continue;

			if (mode === "off") {
				this.#modes.delete(id);
				if (check !== undefined) await this.#agent.deregisterCheck(check.CheckID).catch(ignoreNotFound);
			} else if (check === undefined || this.#modes.get(id) !== mode) {
				this.#modes.set(id, mode);
				await this.#start(id, ttls[mode]);
			}
		}
	}

	/** Ends all `hold` maintenance, and lets the other modes expire. */
	async close(): Promise<void> {
		clearInterval(this.#renewal);

		const held = [...this.#modes.keys()].filter((id) => this.#modes.get(id) === "hold");
		if (held.length > 0) await this.set(held, "off");
	}

	async #start(id: string, TTL: string): Promise<void> {
		this.#renewal ??= setInterval(() => this.#renew(), renewMs);

		const check = {
			ID: maintenanceCheckId(id),
			ServiceID: id,
			Name: "Service Maintenance Mode",
			Notes: replacementReason,
			TTL,
		};
		try {
			await this.#agent.registerCheck({ ...check, Status: "critical" });
			// A re-registered check keeps its previous output, which may say that it has expired.
			await this.#agent.failCheck(check.ID);
		} catch (error) {
			// The instance's container may have exited in the meantime.
			if (!isHttpStatus(error, 404) && id in (await this.#agent.services())) throw error;
		}
	}

	#renew(): void {
		for (const id of this.#modes.keys()) {
			// A failed renewal is retried at the next interval, and a removed container needs no renewal.
			void this.#agent.failCheck(maintenanceCheckId(id)).catch((error: unknown) => {
				if (!isClientError(error)) throw error;
			});
		}
	}
}

const maintenanceCheckId = (id: string) => `${serviceMaintenancePrefix}${id}`;

function ignoreNotFound(error: unknown): void {
	if (!isHttpStatus(error, 404)) throw error;
}
