import { DiscoError } from "../../../lib/errors.ts";
import {
	type CheckRecord,
	type GuardedEndpoints,
	type InstanceRecord,
	type NodeRecord,
	openToAll,
	type ReadOptions,
	type Result,
	type ServiceContent,
	type ServiceRecord,
} from "../../endpoints/index.ts";
import { checkContent, serviceContent } from "../../state/testing/records.ts";
import { addressKey } from "../answers.ts";

/**
 * An in-memory catalog for tests, which implements the part of `Endpoints` that DNS uses. The other endpoints throw, so
 * that tests fail if DNS starts using them.
 */
export interface TestCatalog {
	readonly endpoints: GuardedEndpoints;
	/** The options that each lookup was called with, in order. */
	readonly lookups: ReadOptions[];
	/** Makes every lookup fail with this error. Pass undefined to make lookups succeed again. */
	failWith(error: Error | undefined): void;
	/** Adds or replaces a node. */
	node(node: string, address: string, rest?: Partial<NodeRecord>): void;
	/** Adds or replaces a service instance on a node. */
	service(node: string, service: Partial<ServiceContent> & { readonly service: string }): void;
	/** Adds a check for a service instance or, without `service`, for the node itself. */
	check(node: string, status: CheckRecord["status"], service?: { readonly id: string; readonly name: string }): void;
	removeNode(node: string): void;
}

const indexed = { createIndex: 1, modifyIndex: 1 };

export function createTestCatalog(datacenter = "dc1"): TestCatalog {
	const nodes = new Map<string, NodeRecord>();
	const services = new Map<string, ServiceRecord>();
	const checks: CheckRecord[] = [];
	const lookups: ReadOptions[] = [];
	let failure: Error | undefined;

	const readNow = <Value>(options: ReadOptions, computeValue: () => Value): Result<Value> => {
		lookups.push(options);
		if (failure !== undefined) throw failure;
		if (options.datacenter !== "") throw new DiscoError("DATACENTER_UNKNOWN", "no path to the datacenter");
		return { value: computeValue(), index: 1, knownLeader: true, lastContactMs: 0 };
	};

	const read = async <Value>(options: ReadOptions, computeValue: () => Value) => readNow(options, computeValue);

	const findInstances = (name: string, { tags = [] }: { readonly tags?: readonly string[] }) => {
		const requiredTags = tags.map((tag) => tag.toLowerCase());
		return [...services.values()]
			.filter((service) => service.service.toLowerCase() === name.toLowerCase())
			.filter(({ tags }) => requiredTags.every((tag) => tags?.some((serviceTag) => serviceTag.toLowerCase() === tag)))
			.map(toInstance);
	};

	const toInstance = (service: ServiceRecord): InstanceRecord => ({
		node: nodes.get(service.node.toLowerCase()) as NodeRecord,
		service,
		checks: checks.filter(
			({ node, serviceId }) => node === service.node && (serviceId === "" || serviceId === service.id),
		),
	});

	const unexpected = () => {
		throw new Error("DNS is not expected to call this endpoint");
	};

	return {
		lookups,
		failWith(error) {
			failure = error;
		},
		node(node, address, rest = {}) {
			const record = { ...indexed, id: "", node, address, datacenter, taggedAddresses: null, meta: null, ...rest };
			nodes.set(node.toLowerCase(), record);
		},
		service(node, content) {
			const record: ServiceRecord = {
				...indexed,
				node,
				...serviceContent(content.service, content),
			};
			services.set(`${node.toLowerCase()}/${record.id}`, record);
		},
		check(node, status, service = { id: "", name: "" }) {
			checks.push({
				...indexed,
				node,
				...checkContent(`check-${checks.length}`, { status, serviceId: service.id, serviceName: service.name }),
			});
		},
		removeNode(node) {
			nodes.delete(node.toLowerCase());
			for (const key of services.keys()) if (key.startsWith(`${node.toLowerCase()}/`)) services.delete(key);
		},
		endpoints: openToAll({
			catalog: {
				register: unexpected,
				deregister: unexpected,
				datacenters: unexpected,
				services: unexpected,
				service: unexpected,
				nodes: (options) => read(options, () => [...nodes.values()]),
				node: (name, options) =>
					read(options, () => {
						const node = nodes.get(name.toLowerCase());
						return node === undefined ? undefined : { node, services: [] };
					}),
			},
			health: {
				node: unexpected,
				checks: unexpected,
				state: unexpected,
				service: (name, options) => read(options, () => findInstances(name, options)),
				byAddress: (address, options) =>
					read(options, () =>
						[...services.values()].filter((service) => addressKey(service.address) === address).map(toInstance),
					),
			},
			kv: { write: unexpected, get: unexpected, list: unexpected, keys: unexpected },
			status: { leader: unexpected, peers: unexpected },
		}),
	};
}
