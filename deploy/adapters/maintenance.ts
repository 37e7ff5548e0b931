import { type Client, isClientError, isHttpStatus } from "../../client/index.ts";
import { serviceMaintenancePrefix } from "../../protocol/api/index.ts";
import { replacementReason, type Standby } from "../../protocol/catalog/deployments.ts";

/**
 * The reason for an instance's maintenance, which determines when it ends:
 * - `drain`: the container is about to be removed. This expires soon after the command exits.
 * - `hold`: the balancers hold requests while the container is recreated. This ends when the command exits.
 * - `pause`: a failed container is kept for inspection. This lasts until the next deployment, or at most 20 days.
 * - `off` ends the maintenance.
 */
export type MaintenanceMode = "drain" | "hold" | "pause" | "off";

const ttls = { drain: "15s", hold: "15s", pause: "480h" };
const renewMs = 3_000;

/**
 * Takes instances out of rotation with a maintenance check that has a TTL. The registrator leaves the check alone while
 * we renew it, and removes it once it expires. So if the command is killed, its instances return to rotation by
 * themselves.
 */
export class Maintenance {
	readonly #agent: Client["agent"];
	readonly #modes = new Map<string, MaintenanceMode>();
	readonly #standbys = new Map<string, Standby>();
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
			// Only a deployment's checks have this note, so skip any other maintenance, which belongs to an operator.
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

	/** Starts or ends a standby, in which the agent itself puts new instances into maintenance. */
	async setStandby(standby: Standby, enable: boolean): Promise<void> {
		this.#renewal ??= setInterval(() => this.#renew(), renewMs);

		const key = JSON.stringify(standby);
		if (enable) this.#standbys.set(key, standby);
		else this.#standbys.delete(key);
		await this.#agent.setStandby(standby, enable);
	}

	/** Ends all `hold` maintenance, and lets the other modes expire. */
	async close(): Promise<void> {
		clearInterval(this.#renewal);

		const held = [...this.#modes.keys()].filter((id) => this.#modes.get(id) === "hold");
		if (held.length > 0) await this.set(held, "off");
		for (const standby of this.#standbys.values()) await this.#agent.setStandby(standby, false);
		this.#standbys.clear();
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
			// Update the check, because a re-registered one keeps its previous output, which may say that it has expired.
			await this.#agent.failCheck(check.ID);
		} catch (error) {
			// Ignore the error if the instance no longer exists. Its container may have exited in the meantime.
			const isInstanceGone = isHttpStatus(error, 404) || !(id in (await this.#agent.services()));
			if (!isInstanceGone) throw error;
		}
	}

	#renew(): void {
		const renewals = [
			...[...this.#modes.keys()].map((id) => this.#agent.failCheck(maintenanceCheckId(id))),
			...[...this.#standbys.values()].map((standby) => this.#agent.setStandby(standby, true)),
		];

		for (const renewal of renewals) {
			// Ignore failed requests: the renewal is retried at the next interval, and a removed container needs none.
			void renewal.catch((error: unknown) => {
				if (!isClientError(error)) throw error;
			});
		}
	}
}

const maintenanceCheckId = (id: string) => `${serviceMaintenancePrefix}${id}`;

function ignoreNotFound(error: unknown): void {
	if (!isHttpStatus(error, 404)) throw error;
}
