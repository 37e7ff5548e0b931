import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import type { World } from "./world.ts";

/** A site has an address, and may protect one path below it. */
export interface Site {
	readonly name: string;
	readonly url: string;
	readonly protectedUrl?: string;
}

export const sites: readonly Site[] = [
	{ name: "shop", url: "https://shop.example.com/" },
	{ name: "blog", url: "https://blog.example.com/" },
	{ name: "wiki", url: "http://wiki.example.com/", protectedUrl: "http://wiki.example.com/admin/" },
];

export interface Labels {
	readonly isProtected: boolean;
	/** Changing this option needs a reload. */
	readonly compresses: boolean;
	/** Whether `apiUrl` has its own route. */
	readonly hasApi?: boolean;
}

export interface Container extends Labels {
	readonly name: string;
	readonly site: Site;
	readonly address: string;
	/** The address at which HAProxy reaches it: its lease, if containers have one. */
	readonly target: string;
	readonly startedMs: number;
	readonly listensFromMs: number;
	stoppedMs: number;
}

/** The machine's containers. As in Docker, a new container gets the lowest free address. */
export class Containers {
	readonly #world: World;
	readonly #onChange: () => void;
	readonly byAddress = new Map<string, Container>();
	/** All containers, including stopped ones. */
	readonly history: Container[] = [];

	constructor(world: World, onChange: () => void) {
		this.#world = world;
		this.#onChange = onChange;
	}

	of(site: Site): readonly Container[] {
		return [...this.byAddress.values()].filter((container) => container.site === site);
	}

	/** Returns the running container at which a connection to an address or a lease arrives. */
	reachedAt(address: string): Container | undefined {
		return this.byAddress.get(address) ?? [...this.byAddress.values()].find(({ target }) => target === address);
	}

	/** Starts a container. By default, it gets the next name in sequence. */
	start(
		site: Site,
		{ isProtected, compresses, hasApi = false }: Labels,
		name = `${site.name}-${this.history.length}`,
	): void {
		const world = this.#world;
		let number = 2;
		while (this.byAddress.has(`172.17.0.${number}`)) number++;

		const address = `172.17.0.${number}`;
		const target = world.hasLeases ? `244.0.${this.history.length >> 8}.${this.history.length & 255}` : address;
		const listensFromMs = world.nowMs + world.pick([0, 0, 300, 2_500]);
		const times = { startedMs: world.nowMs, listensFromMs, stoppedMs: Infinity };
		const container = { name, site, address, target, isProtected, compresses, hasApi, ...times };
		world.trace?.(`EVENT start ${JSON.stringify({ ...container, site: undefined })}`);

		this.byAddress.set(address, container);
		this.history.push(container);
		this.#onChange();
	}

	stop(container: Container): void {
		if (container.stoppedMs !== Infinity) return;
		this.#world.trace?.(`EVENT stop ${container.name} ${container.address}`);

		container.stoppedMs = this.#world.nowMs;
		this.byAddress.delete(container.address);
		this.#onChange();
	}

	/** Returns what the registrator reports. */
	services(): readonly ContainerService[] {
		return [...this.byAddress.values()].flatMap(({ name, site, address, target, isProtected, compresses, hasApi }) => {
			const service = (suffix: string, url: string, allows: boolean): ContainerService => ({
				...{ id: name + suffix, name: site.name + suffix, address, port: 80, status: "passing" },
				...(target !== address && { lease: target }),
				meta: {
					route: url.slice(0, -1),
					...(allows && { route_allow: "10.0.0.0/8" }),
					...(compresses && { route_compress: "true" }),
				},
			});
			return [
				service("", site.url, isProtected),
				...(site.protectedUrl === undefined ? [] : [service("-admin", site.protectedUrl, true)]),
				...(hasApi ? [service("-api", apiUrl(site), isProtected)] : []),
			];
		});
	}
}

/** Returns the path that an update can take out of the site's route. */
export const apiUrl = ({ url }: Site) => `${url}api/`;

export function urlsOf({ url, protectedUrl }: Site): readonly string[] {
	return protectedUrl === undefined ? [url] : [url, protectedUrl];
}

/** Returns whether the container's own labels deny strangers access to this URL. */
export function protects({ site, isProtected }: Container, url: string): boolean {
	return isProtected || url === site.protectedUrl;
}
