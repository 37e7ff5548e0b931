import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { renewHost } from "../../../balancer/index.ts";
import { removeVacantRoute } from "../../../cli/commands/routes/owners.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import { newNetwork } from "../../support/addresses.ts";
import { type RunningApplication, startApplication } from "../../support/application.mjs";
import { Browser } from "../../support/crowd/browser.ts";
import { eventually } from "../../support/programs.ts";
import { type Installation, settingsPrefix } from "./installation.ts";

const timeoutMs = 180_000;
/** The balancer orders at most five certificates for a host in a short time. */
const renewalsPerHost = 4;

/** The events in the life of an installation. Each one waits until a visitor sees its effect. */
export class Events {
	readonly #installation: Installation;
	readonly #network = newNetwork();
	readonly #running = new Map<string, RunningApplication>();
	readonly #certified: string[] = [];
	#number = 0;

	constructor(installation: Installation) {
		this.#installation = installation;
	}

	/** Starts the sites that stay, with enough certificates for this number of renewals. */
	async prepare(renewals: number): Promise<void> {
		const sites = Array.from({ length: Math.ceil(renewals / renewalsPerHost) }, async (_, at) => {
			const host = `shop${at}.example.com`;
			await this.#installation.pebble.resolve(host, "127.0.0.1");
			await this.#start(`shop${at}`, { SERVICE_ROUTE: host });
			await eventually(`a certificate for ${host}`, () => this.#serialNumber(host), timeoutMs);
			this.#certified.push(host);
		});
		await Promise.all(sites);
	}

	/**
	 * Replaces the container of a service by one with another name, address and port. It then waits for the instance's
	 * chart, because the balancer adds charts only every few seconds, up to a limit. On a fast machine, they would
	 * otherwise still be filling while growth is judged.
	 */
	async replace(serviceNumber: number): Promise<void> {
		const service = `api${serviceNumber}`;
		const { instance } = await this.#start(service, { SERVICE_ROUTE: `${service}.test` }, this.#running.get(service));
		await eventually(`a chart of ${instance}`, () => this.#hasChart(service, instance), timeoutMs);
	}

	/** Adds a site with a certificate of the local CA, and removes it. Both HAProxy processes must reload for it. */
	async addAndRemoveSite(): Promise<void> {
		const service = `site${++this.#number}`;
		const route = `${service}.test`;
		this.#stop(await this.#start(service, { SERVICE_ROUTE: route, SERVICE_ROUTE_COMPRESS: "true" }));
		this.#running.delete(service);

		// Without `disco routes remove`, the route would stay for ten minutes.
		const remove = () => removeVacantRoute(this.#installation.client, parseRouteAddress(route), undefined);
		await eventually(`${route} is removed`, remove, timeoutMs);
	}

	async renew(): Promise<void> {
		const host = this.#certified.shift() ?? "";
		this.#certified.push(host);

		const previous = await this.#serialNumber(host);
		await renewHost(host, { client: this.#installation.client, clock: nodeClock, random: nodeRandom });
		await eventually(`${host} is renewed`, async () => (await this.#serialNumber(host)) !== previous, timeoutMs);
	}

	async changeSetting(): Promise<void> {
		const { client, dir } = this.#installation;
		const value = String(++this.#number);
		await client.kv.put(`${settingsPrefix}/SETTING`, value);
		await eventually(
			"the new setting",
			() => readFileSync(join(dir, "env/setting"), "utf8").trim() === value,
			timeoutMs,
		);
	}

	close(): void {
		for (const application of this.#running.values()) application.kill();
	}

	async #start(service: string, labels: Readonly<Record<string, string>>, replaced?: RunningApplication) {
		const instance = `${service}-${++this.#number}`;
		const host = `${this.#network}.${1 + (this.#number % 250)}`;
		const application = await startApplication({ service, instance, host });
		this.#running.set(service, application);
		this.#installation.docker.start(instance, application.port, {
			published: {},
			exposed: [`${application.port}/tcp`],
			addresses: { bridge: host },
			environment: { SERVICE_NAME: service, ...labels },
		});

		for (const url of [`https://${labels["SERVICE_ROUTE"]}/`, `http://${service}.localhost:8080/`]) {
			const browser = new Browser({ url, address: "127.0.0.1" }, "fresh");
			const responds = async () => (await browser.visit(timeoutMs)).responder?.instance === instance;
			// The replaced container gets every other request.
			await eventually(`${instance} responds at ${url}`, async () => (await responds()) || responds(), timeoutMs);
		}

		if (replaced !== undefined) this.#stop(replaced);
		return application;
	}

	#stop(application: RunningApplication): void {
		this.#installation.docker.remove(application.instance);
		application.kill();
	}

	/** Visits a service first, because an instance without traffic gets no chart. */
	async #hasChart(service: string, instance: string): Promise<boolean> {
		await new Browser({ url: `https://${service}.test/`, address: "127.0.0.1" }, "fresh").visit(timeoutMs);

		const { Balancers } = await this.#installation.client.consumers.traffic({ Services: [service], View: "history" });
		const charts = Balancers.flatMap(({ Routes }) => Routes).flatMap(({ History }) => History?.Instances ?? []);
		return charts.some(({ Name }) => Name.startsWith(`${instance}@`));
	}

	/** Fails unless the host has a certificate from Pebble. */
	async #serialNumber(servername: string): Promise<string> {
		const socket = connect({ host: "127.0.0.1", port: 443, servername, ca: this.#installation.pebble.root });
		await once(socket, "secureConnect");
		const { serialNumber } = socket.getPeerCertificate();
		socket.destroy();
		return serialNumber;
	}
}
