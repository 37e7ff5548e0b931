import { type Container, networkAliases } from "../docker/container.ts";
import { readSharedMiddlewares, serializeSettings } from "./traefik-labels.ts";
import type { Neighbours, Settings } from "./translation.ts";

type Services = readonly { readonly name: string; readonly innerPort: number }[];

/** Returns the hostnames by which Traefik could reach a container, in lower case. */
export function dockerNames(container: Container): readonly string[] {
	const aliases = Object.keys(container.addresses).flatMap((network) => [
		container.hostName,
		...networkAliases(container, network),
	]);
	const names = [container.name, container.labels["com.docker.compose.service"] ?? [], aliases].flat();
	return names.map((name) => name.toLowerCase());
}

/**
 * An index from names to values, in which each entry belongs to a container. Several containers can provide the same
 * name.
 */
class NameIndex<Value> {
	readonly #byName = new Map<string, Map<string, Value>>();
	readonly #namesByContainer = new Map<string, readonly string[]>();

	/** Replaces all entries of the container with this ID. */
	set(id: string, entries: readonly (readonly [name: string, value: Value])[]): void {
		for (const name of this.#namesByContainer.get(id) ?? []) {
			const values = this.#byName.get(name);
			if (values?.delete(id) && values.size === 0) this.#byName.delete(name);
		}

		for (const [name, value] of entries) this.#byName.set(name, (this.#byName.get(name) ?? new Map()).set(id, value));
		const names = entries.map(([name]) => name);
		if (names.length === 0) this.#namesByContainer.delete(id);
		else this.#namesByContainer.set(id, names);
	}

	get(name: string): readonly Value[] {
		return [...(this.#byName.get(name)?.values() ?? [])];
	}
}

/**
 * Tracks the middlewares and names of the containers on one Docker host. A container's Traefik labels can refer to a
 * middleware or a forward auth service of another container. This class resolves such references and remembers them, so
 * that a container can be translated again when something that it refers to changes.
 */
export class Neighbourhood implements Neighbours {
	readonly #middlewares = new NameIndex<Settings>();
	readonly #hosts = new NameIndex<{ readonly services: Services; readonly networks: readonly string[] }>();
	readonly #services = new NameIndex<true>();
	/**
	 * For each container, one function per lookup that its translation made. The function returns whether the result has
	 * changed since.
	 */
	readonly #changeDetectors = new Map<string, (() => boolean)[]>();

	/** Calls `translate`, and records what the container provides and what its translation looked up. */
	visit<Result extends { readonly services: Services }>(
		container: Container,
		translate: (neighbours: Neighbours) => Result,
	): Result {
		const networks = Object.keys(container.addresses);
		const changeDetectors: (() => boolean)[] = [];
		const trackLookup = <Value>(lookUp: () => Value, serialize: (value: Value) => string | undefined) => {
			const value = lookUp();
			changeDetectors.push(() => serialize(lookUp()) !== serialize(value));
			return value;
		};

		const result = translate({
			middleware: (name) =>
				trackLookup(
					() => this.middleware(name),
					(found) => found && serializeSettings(found),
				),
			serviceAt: (host, port) => trackLookup(() => this.serviceAt(host, port, networks), String),
		});

		const { id } = container;
		const middlewares = [...readSharedMiddlewares(container)].map(
			([name, each]) => [name.toLowerCase(), each] as const,
		);
		const hosts = dockerNames(container).map((name) => [name, { services: result.services, networks }] as const);
		const services = result.services.map(({ name }) => [name, true] as const);

		this.#changeDetectors.set(id, changeDetectors);
		this.#middlewares.set(id, middlewares);
		this.#hosts.set(id, hosts);
		this.#services.set(id, services);
		return result;
	}

	ids(): Iterable<string> {
		return this.#changeDetectors.keys();
	}

	forget(ids: Iterable<string>): void {
		for (const id of ids) {
			this.#changeDetectors.delete(id);
			for (const entries of [this.#middlewares, this.#hosts, this.#services]) entries.set(id, []);
		}
	}

	/** Returns the containers that must be translated again. */
	findOutdated(): readonly string[] {
		return [...this.#changeDetectors].flatMap(([id, changeDetectors]) =>
			changeDetectors.some((hasChanged) => hasChanged()) ? id : [],
		);
	}

	/**
	 * Returns the middleware with this name. Returns undefined if no container defines it, or if their definitions
	 * differ.
	 */
	middleware(name: string): Settings | undefined {
		const all = this.#middlewares.get(name);
		return new Set(all.map(serializeSettings)).size === 1 ? all[0] : undefined;
	}

	/**
	 * Returns the name of the service at a host and port. If `networks` is given, only containers in one of those
	 * networks are considered.
	 */
	serviceAt(host: string, port: number, networks?: readonly string[]): string | undefined {
		if (this.#services.get(host).length > 0) return host;

		const names = this.#hosts
			.get(host.toLowerCase())
			.filter((each) => networks?.some((name) => each.networks.includes(name)) ?? true)
			.map((each) => each.services.find(({ innerPort }) => innerPort === port)?.name);
		// The match must be unambiguous. If another application were mistaken for the forward auth service, its successful
		// responses would let every client in.
		return new Set(names).size === 1 ? names[0] : undefined;
	}
}
