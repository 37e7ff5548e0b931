import type { KvHistoryRule, KvWrite, Registration, TxnOperation } from "../records.ts";

/**
 * A reference model for tests that is too simple to be wrong. It stores rows in plain arrays, evaluates every query by
 * scanning all rows, and derives every index by comparing a result with the previous one. The store has to agree with
 * it after every command.
 */

/**
 * A write that a test applies to both the model and the store. `session` creates a session and `end` destroys one,
 * `query` writes a prepared query, and `rules` replaces the KV history rules.
 */
export type Command =
	| { readonly do: "register"; readonly registration: Registration }
	| { readonly do: "deregister"; readonly node: string; readonly serviceId?: string; readonly checkId?: string }
	| { readonly do: "kv"; readonly write: KvWrite }
	| {
			readonly do: "session";
			readonly id: string;
			readonly node: string;
			readonly behavior: "release" | "delete";
			readonly nodeChecks: readonly string[];
	  }
	| { readonly do: "end"; readonly id: string }
	| {
			readonly do: "query";
			readonly id: string;
			readonly name: string;
			readonly session: string;
			readonly template: string;
	  }
	| { readonly do: "query-delete"; readonly id: string }
	| { readonly do: "coordinate"; readonly node: string; readonly at: number }
	| { readonly do: "rules"; readonly rules: readonly KvHistoryRule[] }
	| { readonly do: "txn"; readonly operations: readonly TxnOperation[] };

export interface NodeRow {
	node: string;
	id: string;
	address: string;
	modifyIndex: number;
}

export interface ServiceRow {
	node: string;
	id: string;
	service: string;
	tags: readonly string[] | null;
	modifyIndex: number;
}

export interface CheckRow {
	node: string;
	checkId: string;
	serviceId: string;
	serviceName: string;
	serviceTags: readonly string[] | null;
	status: string;
	modifyIndex: number;
}

interface KeyRow {
	key: string;
	value: string;
	session: string;
	lockIndex: number;
	modifyIndex: number;
}

interface SessionRow {
	id: string;
	node: string;
	behavior: "release" | "delete";
	checks: readonly string[];
}

interface QueryRow {
	id: string;
	name: string;
	session: string;
	template: string;
	modifyIndex: number;
}

interface RevisionRow {
	key: string;
	index: number;
	/** Undefined if the key was deleted. */
	value: string | undefined;
}

export const equalsIgnoreCase = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();
export const compareBytes = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b));

// Values for the `force` parameter of the `put` methods. A row that is not written again keeps its `modifyIndex`.
const evenIfUnchanged = true;
const onlyIfChanged = false;

export class ReferenceModel {
	nodes: NodeRow[] = [];
	services: ServiceRow[] = [];
	checks: CheckRow[] = [];
	keys: KeyRow[] = [];
	sessions: SessionRow[] = [];
	queries: QueryRow[] = [];
	coordinates: { node: string; at: number }[] = [];
	rules: readonly KvHistoryRule[] = [];
	revisions: RevisionRow[] = [];
	/** The index of the last command that changed a key. */
	kvIndex = 0;
	/** The index of the last command that removed a service's last instance. */
	extinction = 0;

	/**
	 * Returns whether the command is accepted. For a transaction it returns the positions of the operations that fail.
	 */
	run(index: number, command: Command): boolean | number[] {
		if (command.do === "txn") return this.transaction(index, command.operations);
		return this.applyWithConsequences(index, () => this.applyCommand(index, command));
	}

	private applyCommand(index: number, command: Exclude<Command, { do: "txn" }>): boolean {
		switch (command.do) {
			case "register":
				return this.register(command.registration);
			case "kv":
				return this.write(index, command.write);
			case "end":
				this.endSessions(index, (session) => session.id === command.id);
				return true;
			case "deregister":
				this.deregister(command);
				return true;
			case "session": {
				const { id, node, behavior, nodeChecks } = command;
				const row = { id, node, behavior, checks: nodeChecks };
				if (!this.isSessionValid(row) || this.sessions.some((other) => other.id === id)) return false;
				this.sessions.push(row);
				return true;
			}
			case "query":
				return this.setQuery(index, command);
			case "query-delete": {
				const existed = this.queries.some(({ id }) => id === command.id);
				this.queries = this.queries.filter(({ id }) => id !== command.id);
				return existed;
			}
			case "coordinate": {
				const node = this.nodes.find((row) => equalsIgnoreCase(row.node, command.node))?.node;
				if (node === undefined) return true;
				this.coordinates = this.coordinates.filter((row) => !equalsIgnoreCase(row.node, node));
				this.coordinates.push({ node, at: command.at });
				return true;
			}
			case "rules":
				this.rules = command.rules;
				this.trimRevisions();
				return true;
		}
	}

	/**
	 * Applies one change, then derives its consequences: ended sessions, dropped coordinates, indexes and key revisions.
	 */
	private applyWithConsequences(index: number, applyChange: () => boolean): boolean {
		const keys = structuredClone(this.keys);
		const names = new Set(this.services.map((row) => row.service));
		const accepted = applyChange();

		this.endSessions(index, (session) => !this.isSessionValid(session));
		this.coordinates = this.coordinates.filter(({ node }) =>
			this.nodes.some((row) => equalsIgnoreCase(row.node, node)),
		);
		for (const name of names) if (!this.services.some((row) => row.service === name)) this.extinction = index;
		if (JSON.stringify(keys) !== JSON.stringify(this.keys)) this.kvIndex = index;

		for (const key of new Set([...keys, ...this.keys].map((row) => row.key))) {
			const before = keys.find((row) => row.key === key);
			const value = this.keys.find((row) => row.key === key)?.value;
			if (before?.value === value) continue;
			// If the key existed before its history rule did, its history begins with the state before this change.
			if (before !== undefined && !this.revisions.some((row) => row.key === key))
				this.revisions.push({ key, index: before.modifyIndex, value: before.value });
			this.revisions = this.revisions.filter((row) => row.key !== key || row.index !== index);
			this.revisions.push({ key, index, value });
		}

		this.trimRevisions();
		return accepted;
	}

	private transaction(index: number, operations: readonly TxnOperation[]): number[] {
		const { nodes, services, checks, keys, sessions, queries, coordinates, revisions, kvIndex, extinction } = this;
		const before = structuredClone({ nodes, services, checks, keys, sessions, queries, coordinates, revisions });

		const failed: number[] = [];
		operations.forEach((operation, position) => {
			if (!this.applyWithConsequences(index, () => this.applyOperation(index, operation))) failed.push(position);
		});

		if (failed.length > 0) Object.assign(this, before, { kvIndex, extinction });
		return failed;
	}

	private applyOperation(index: number, operation: TxnOperation): boolean {
		switch (operation.kind) {
			case "kv": {
				const { verb, key, value, flags, session } = operation;
				const row = this.keys.find((other) => other.key === key);
				if (verb === "get") return row !== undefined;
				if (verb === "check-not-exists") return row === undefined;
				if (verb === "check-index") return row?.modifyIndex === operation.index;
				if (verb === "check-session") return row?.session === session;
				const write = { operation: verb, key, prefix: key, value, flags, session, index: operation.index };
				return this.write(index, write as KvWrite);
			}
			case "node": {
				const { node } = operation;
				const row = this.nodes.find((other) => equalsIgnoreCase(other.node, node.node));
				if (operation.verb === "get") return row !== undefined;
				if (operation.verb === "set") return this.register({ ...node, skipNodeUpdate: false, checks: [] });
				if (operation.verb === "delete-cas" && row?.modifyIndex !== operation.index) return false;
				this.deregister({ do: "deregister", node: node.node });
				return true;
			}
			case "service": {
				const { id, service, tags } = operation.service;
				const row = this.nodes.find((other) => equalsIgnoreCase(other.node, operation.node));
				if (operation.verb === "delete") this.deregister({ do: "deregister", node: operation.node, serviceId: id });
				else if (row === undefined) return false;
				else this.putService({ node: row.node, id, service, tags, modifyIndex: index }, onlyIfChanged);
				return true;
			}
			case "check": {
				const row = this.nodes.find((other) => equalsIgnoreCase(other.node, operation.node));
				if (operation.verb === "delete")
					this.deregister({ do: "deregister", node: operation.node, checkId: operation.check.checkId });
				else if (row === undefined) return false;
				else return this.ensureCheck(row.node, operation.check);
				return true;
			}
			case "session":
				this.endSessions(index, ({ id }) => id === operation.id);
				return true;
		}
	}

	private ensureCheck(
		node: string,
		check: Pick<CheckRow, "checkId" | "serviceId" | "serviceName" | "serviceTags" | "status">,
	): boolean {
		const { serviceId } = check;
		const service = this.services.find(
			(row) => equalsIgnoreCase(row.node, node) && equalsIgnoreCase(row.id, serviceId),
		);
		if (serviceId !== "" && service === undefined) return false;

		const { checkId, status, serviceName, serviceTags } = check;
		const serviceFields =
			service === undefined
				? { serviceName, serviceTags }
				: { serviceName: service.service, serviceTags: service.tags };
		this.putCheck({ node, checkId, serviceId, ...serviceFields, status, modifyIndex: this.now }, onlyIfChanged);
		return true;
	}

	private isSessionValid({ node, checks }: SessionRow): boolean {
		const status = (checkId: string) =>
			this.checks.find((row) => equalsIgnoreCase(row.node, node) && equalsIgnoreCase(row.checkId, checkId))?.status ??
			"critical";
		return (
			this.nodes.some((row) => equalsIgnoreCase(row.node, node)) &&
			checks.every((checkId) => status(checkId) !== "critical")
		);
	}

	private setQuery(index: number, { id, name, session, template }: Command & { do: "query" }): boolean {
		const isFindableByName = (row: QueryRow) => row.name !== "" || row.template !== "";
		const row = { id, name, session, template, modifyIndex: index };
		if (session !== "" && !this.sessions.some((other) => other.id === session)) return false;

		const isNameTaken =
			isFindableByName(row) &&
			this.queries.some((other) => other.id !== id && isFindableByName(other) && equalsIgnoreCase(other.name, name));
		if (isNameTaken) return false;

		this.queries = [...this.queries.filter((other) => other.id !== id), row];
		return true;
	}

	/** Returns the ID of the query with this name, or else of the template whose name is the longest prefix of it. */
	resolve(requested: string): string | undefined {
		const byName = this.queries.find(({ name }) => name !== "" && equalsIgnoreCase(name, requested));
		const templates = this.queries
			.filter(({ name, template }) => template !== "" && requested.toLowerCase().startsWith(name.toLowerCase()))
			.sort((a, b) => b.name.length - a.name.length);
		return (byName ?? templates[0])?.id;
	}

	private trimRevisions(): void {
		const keepCount = (key: string) =>
			this.rules
				.filter(({ prefix }) => key.startsWith(prefix))
				.sort((a, b) => b.prefix.length - a.prefix.length)
				.map(({ revisionsMax }) => revisionsMax)[0] ?? 0;

		const newerCount = (row: RevisionRow) =>
			this.revisions.filter((other) => other.key === row.key && other.index > row.index).length;
		this.revisions = this.revisions.filter((row) => newerCount(row) < keepCount(row.key));
	}

	private register({ node, id, address, service, checks, skipNodeUpdate }: Registration): boolean {
		const nodeWithId = id === "" ? undefined : this.nodes.find((row) => row.id === id);
		const nodeWithName = this.nodes.find((row) => equalsIgnoreCase(row.node, node));
		const renamed = nodeWithId !== undefined && nodeWithId !== nodeWithName ? nodeWithId : undefined;
		const names = [node, ...(renamed === undefined ? [] : [renamed.node])];

		for (const { serviceId } of checks) {
			// The service ID is case-sensitive here.
			if (serviceId === "" || service?.id === serviceId) continue;
			if (!this.services.some((row) => names.some((name) => equalsIgnoreCase(name, row.node)) && row.id === serviceId))
				return false;
		}

		const name = nodeWithName?.node ?? node;
		if (renamed !== undefined || nodeWithName === undefined || !skipNodeUpdate)
			this.putNode({ node: name, id, address, modifyIndex: this.now }, renamed !== undefined);
		if (renamed !== undefined) this.moveAll(renamed.node, name);

		if (service !== undefined) {
			const { id: serviceId, service: serviceName } = service;
			this.putService(
				{ node: name, id: serviceId, service: serviceName, tags: service.tags, modifyIndex: this.now },
				onlyIfChanged,
			);
		}
		for (const check of checks) this.ensureCheck(name, check);
		return true;
	}

	/** Renames a node by moving its services and checks to the new name. */
	private moveAll(from: string, to: string): void {
		const target = { node: to, modifyIndex: this.now };
		for (const row of this.services.filter(({ node }) => equalsIgnoreCase(node, from)))
			this.putService({ ...row, ...target }, evenIfUnchanged);
		for (const row of this.checks.filter(({ node }) => equalsIgnoreCase(node, from)))
			this.putCheck({ ...row, ...target }, evenIfUnchanged);

		const isOnOtherNode = ({ node }: { node: string }) => !equalsIgnoreCase(node, from);
		this.nodes = this.nodes.filter(isOnOtherNode);
		this.services = this.services.filter(isOnOtherNode);
		this.checks = this.checks.filter(isOnOtherNode);
	}

	private putNode(row: NodeRow, force: boolean): void {
		const previous = this.nodes.find((other) => equalsIgnoreCase(other.node, row.node));
		if (previous !== undefined && !force && isUnchanged(previous, row)) return;
		this.nodes = [...this.nodes.filter((other) => other !== previous), row];
	}

	private putService(row: ServiceRow, force: boolean): void {
		const previous = this.services.find(
			(other) => equalsIgnoreCase(other.node, row.node) && equalsIgnoreCase(other.id, row.id),
		);
		if (previous !== undefined && !force && isUnchanged(previous, row)) return;
		this.services = [...this.services.filter((other) => other !== previous), row];

		if (previous === undefined || previous.service === row.service) return;
		const moved = { serviceId: row.id, serviceName: row.service, serviceTags: row.tags, modifyIndex: this.now };
		this.checks = this.checks.map((check) =>
			equalsIgnoreCase(check.node, row.node) && equalsIgnoreCase(check.serviceId, row.id)
				? { ...check, ...moved }
				: check,
		);
	}

	private putCheck(row: CheckRow, force: boolean): void {
		const previous = this.checks.find(
			(other) => equalsIgnoreCase(other.node, row.node) && equalsIgnoreCase(other.checkId, row.checkId),
		);
		if (previous !== undefined && !force && isUnchanged(previous, row)) return;
		this.checks = [...this.checks.filter((other) => other !== previous), row];
	}

	/** The log index of the current command. */
	private now = 0;

	/** Sets the log index that the next command's catalog rows receive. */
	at(index: number): this {
		this.now = index;
		return this;
	}

	private deregister(command: Command & { do: "deregister" }): void {
		const isOnNode = (row: { node: string }) => equalsIgnoreCase(row.node, command.node);
		if (command.serviceId !== undefined) {
			const id = command.serviceId;
			const existed = this.services.some((row) => isOnNode(row) && equalsIgnoreCase(row.id, id));
			this.services = this.services.filter((row) => !(isOnNode(row) && equalsIgnoreCase(row.id, id)));
			if (existed) this.checks = this.checks.filter((row) => !(isOnNode(row) && equalsIgnoreCase(row.serviceId, id)));
		} else if (command.checkId !== undefined) {
			const id = command.checkId;
			this.checks = this.checks.filter((row) => !(isOnNode(row) && equalsIgnoreCase(row.checkId, id)));
		} else if (this.nodes.some(isOnNode)) {
			for (const table of ["nodes", "services", "checks"] as const)
				this[table] = (this[table] as { node: string }[]).filter((row) => !isOnNode(row)) as never;
		}
	}

	private endSessions(index: number, matches: (session: SessionRow) => boolean): void {
		for (const session of this.sessions.filter(matches)) {
			this.sessions = this.sessions.filter((row) => row !== session);
			this.queries = this.queries.filter((row) => row.session !== session.id);
			if (session.behavior === "delete") this.keys = this.keys.filter((row) => row.session !== session.id);
			else
				this.keys = this.keys.map((row) =>
					row.session === session.id ? { ...row, session: "", modifyIndex: index } : row,
				);
		}
	}

	private write(index: number, write: KvWrite): boolean {
		if (write.operation === "delete-tree") {
			this.keys = this.keys.filter((row) => !row.key.startsWith(write.prefix));
			return true;
		}

		const row = this.keys.find(({ key }) => key === write.key);
		const put = (session: string, lockIndex: number) => {
			if (!("value" in write)) return;
			const value = new TextDecoder().decode(write.value);
			if (row?.value === value && row.session === session && row.lockIndex === lockIndex) return;
			this.keys = this.keys.filter((other) => other !== row);
			this.keys.push({ key: write.key, value, session, lockIndex, modifyIndex: index });
		};
		const remove = () => {
			this.keys = this.keys.filter((other) => other !== row);
		};

		switch (write.operation) {
			case "set":
				put(row?.session ?? "", 0);
				return true;
			case "cas":
				if ((row?.modifyIndex ?? 0) !== write.index) return false;
				put(row?.session ?? "", 0);
				return true;
			case "lock":
				if (!this.sessions.some(({ id }) => id === write.session)) return false;
				if (row !== undefined && row.session !== "" && row.session !== write.session) return false;
				put(write.session, (row?.lockIndex ?? 0) + (row?.session === write.session ? 0 : 1));
				return true;
			case "unlock":
				if (row === undefined || row.session !== write.session) return false;
				put("", row.lockIndex);
				return true;
			case "delete":
				remove();
				return true;
			case "delete-cas":
				if (row !== undefined && row.modifyIndex !== write.index) return false;
				remove();
				return true;
		}
	}

	instances(name: string) {
		return this.services
			.filter((row) => equalsIgnoreCase(row.service, name))
			.sort(
				(a, b) =>
					compareBytes(a.node.toLowerCase(), b.node.toLowerCase()) ||
					compareBytes(a.id.toLowerCase(), b.id.toLowerCase()),
			)
			.map((service) => ({
				node: this.nodes.find((row) => equalsIgnoreCase(row.node, service.node)),
				service,
				checks: [
					...this.checksBy((row) => equalsIgnoreCase(row.node, service.node) && row.serviceId === ""),
					...this.checksBy(
						(row) =>
							equalsIgnoreCase(row.node, service.node) &&
							row.serviceId !== "" &&
							equalsIgnoreCase(row.serviceId, service.id),
					),
				],
			}));
	}

	/** Returns the checks of the service's instances and the node checks that have the service's name. */
	checksOf(name: string): CheckRow[] {
		const isInstance = (row: CheckRow) =>
			this.services.some(
				(each) =>
					equalsIgnoreCase(each.service, name) &&
					equalsIgnoreCase(each.node, row.node) &&
					equalsIgnoreCase(each.id, row.serviceId),
			);
		return this.checksBy((row) => (row.serviceId === "" ? equalsIgnoreCase(row.serviceName, name) : isInstance(row)));
	}

	checksBy(matches: (row: CheckRow) => boolean): CheckRow[] {
		const order = (row: CheckRow) => `${row.node.toLowerCase()}/${row.checkId.toLowerCase()}`;
		return this.checks.filter(matches).sort((a, b) => compareBytes(order(a), order(b)));
	}
}

function isUnchanged<Row extends { readonly modifyIndex: number }>(previous: Row, row: Row): boolean {
	return JSON.stringify({ ...previous, modifyIndex: 0 }) === JSON.stringify({ ...row, modifyIndex: 0 });
}
