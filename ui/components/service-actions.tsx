import type { ComponentChildren } from "preact";
import { nodeMaintenanceId, serviceMaintenancePrefix } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import {
	agentStatus,
	deregister,
	drain,
	type Instance,
	readInstances,
	runForEach,
	setMaintenance,
} from "../api/agents.ts";
import { startMaintenance, type Target } from "../api/maintenance.ts";
import { denialFor } from "../api/permissions.ts";
import { describeFailedAction } from "../api/request.ts";
import { listNames } from "../words.ts";
import { confirmAction } from "./action.tsx";
import { Button } from "./button.tsx";
import { startAndReport } from "./maintenance.ts";
import { notify } from "./notices.tsx";
import type { Withdrawal } from "./remaining.tsx";

const isInMaintenance = ({ Service: { ID: id }, Checks: checks }: Instance) =>
	checks.some((check) => check.CheckID === `${serviceMaintenancePrefix}${id}`);

/** Only an instance's own agent can change its maintenance. */
const hasLiveAgent = ({ Checks: checks }: Instance) => agentStatus(checks) !== "failed";

const isNodeInMaintenance = ({ Checks: checks }: Instance) =>
	checks.some(({ CheckID: id }) => id === nodeMaintenanceId);

const isSameInstance = (a: Instance, b: Instance) => a.Node.Node === b.Node.Node && a.Service.ID === b.Service.ID;

function instanceName({ Service: { ID }, Node: { Node } }: Instance): string {
	return shortInstanceName({ ID, Node });
}

function toTarget(instance: Instance): Target {
	return { node: instance.Node.Node, serviceId: instance.Service.ID, name: instanceName(instance) };
}

/** Returns the reason why the user may not change a service, or undefined if they may. */
function serviceWriteDenial(service: string): string | undefined {
	return denialFor({ Resource: "service", Access: "write", Segment: service }).value;
}

/** Actions for all instances of a service, next to its title. */
export function ServiceActions({
	name,
	instances,
}: {
	readonly name: string;
	readonly instances: readonly Instance[];
}) {
	const denial = serviceWriteDenial(name);
	const inMaintenance = instances.filter(isInMaintenance);

	return (
		<>
			{inMaintenance.length < instances.length && (
				<Button denial={denial} shortcut="m" onClick={() => askForMaintenance([name])}>
					Maintenance…
				</Button>
			)}
			{inMaintenance.some(hasLiveAgent) && (
				<Button denial={denial} onClick={() => void endMaintenance(async () => instances, name)}>
					End maintenance
				</Button>
			)}
		</>
	);
}

/** Actions for the selected services of the list. */
export function SelectedServicesActions({ names }: { readonly names: readonly string[] }) {
	const denial = names.map(serviceWriteDenial).find((reason) => reason !== undefined);
	const endAll = () => endMaintenance(() => readAllInstances(names), describeServices(names));

	return (
		<>
			<Button denial={denial} shortcut="m" onClick={() => askForMaintenance(names)}>
				Maintenance…
			</Button>
			<Button denial={denial} onClick={() => void endAll()}>
				End maintenance
			</Button>
		</>
	);
}

function describeServices(names: readonly string[]): string {
	return names.length === 1 ? (names[0] ?? "") : `${names.length} services`;
}

/** Asks for confirmation, then puts all instances of the services into maintenance. */
function askForMaintenance(names: readonly string[]): void {
	const subject = describeServices(names);

	confirmAction({
		title: `Maintenance for ${subject}`,
		effect: <p>Takes all instances out of service. Their processes keep running.</p>,
		withdrawal: { name: subject, services: names, isAffected: () => true },
		field: { label: "Reason" },
		typed: subject,
		verb: "Start maintenance",
		run: async (reason) => startAndReport((await readAllInstances(names)).map(toTarget), subject, reason),
	});
}

async function readAllInstances(services: readonly string[]): Promise<readonly Instance[]> {
	const all: Instance[] = [];
	await runForEach(services, async (service) => {
		all.push(...(await readInstances(service)));
	});
	return all;
}

async function endMaintenance(loadInstances: () => Promise<readonly Instance[]>, subject: string): Promise<void> {
	try {
		const all = await loadInstances();
		const ended = all.filter(isInMaintenance).filter(hasLiveAgent);
		const stuck = all.filter((each) => isInMaintenance(each) && !hasLiveAgent(each)).map(instanceName);
		await runForEach(ended, ({ Node: { Node: node }, Service: { ID: id } }) => setMaintenance(node, id, false));

		const result = ended.length > 0 ? `Maintenance ended for ${subject}.` : `No maintenance of ${subject} was ended.`;
		const exception = stuck.length === 0 ? "" : ` It continues for ${listNames(stuck)}, whose agent has failed.`;
		notify(result + exception + describeNodeMaintenance(all));
	} catch (error) {
		notify(describeFailedAction(error));
	}
}

/** Names the nodes whose own maintenance keeps some of the instances out of service. */
function describeNodeMaintenance(instances: readonly Instance[]): string {
	const nodes = [...new Set(instances.filter(isNodeInMaintenance).map(({ Node }) => Node.Node))];
	if (nodes.length === 0) return "";

	const subject = nodes.length === 1 ? `node ${nodes[0]} is` : `nodes ${listNames(nodes)} are`;
	return ` The ${subject} in maintenance, so the instances there stay out of service until you end that under Nodes.`;
}

/** Actions for one instance. `children` are placed before the Deregister button. */
export function InstanceActions({
	instance,
	children,
}: {
	readonly instance: Instance;
	readonly children: ComponentChildren;
}) {
	const { Service: service, Node: node, Checks: checks } = instance;
	const denial = serviceWriteDenial(service.Service);
	const name = instanceName(instance);
	const agent = agentStatus(checks);

	return (
		<>
			{isInMaintenance(instance)
				? agent !== "failed" && (
						<Button
							isSmall
							denial={denial}
							label={`End maintenance for ${name}`}
							onClick={() => void endMaintenance(async () => [instance], name)}
						>
							End maintenance
						</Button>
					)
				: agent !== "failed" && (
						<>
							<Button
								isSmall
								denial={denial}
								label={`Maintenance for ${name}`}
								onClick={() => askForInstanceMaintenance(instance)}
							>
								Maintenance…
							</Button>
							<Button isSmall denial={denial} label={`Drain ${name}`} onClick={() => confirmDrain(instance)}>
								Drain…
							</Button>
						</>
					)}
			{children}
			<Button isSmall isDanger denial={denial} label={`Deregister ${name}`} onClick={() => askToDeregister(instance)}>
				Deregister…
			</Button>
			{isNodeInMaintenance(instance) && <span class="quiet">The whole node {node.Node} is in maintenance.</span>}
		</>
	);
}

function withdrawalOf(instance: Instance): Withdrawal {
	const { Service: name } = instance.Service;
	return { name, services: [name], isAffected: (other) => isSameInstance(other, instance) };
}

function askForInstanceMaintenance(instance: Instance): void {
	const name = instanceName(instance);
	confirmAction({
		title: `Maintenance for ${name}`,
		effect: <p>Takes {name} out of service. Its process keeps running.</p>,
		withdrawal: withdrawalOf(instance),
		field: { label: "Reason" },
		verb: "Start maintenance",
		run: (reason) => startAndReport([toTarget(instance)], name, reason),
	});
}

function confirmDrain(instance: Instance): void {
	const { ID: id } = instance.Service;
	const { Node: node } = instance.Node;
	const name = instanceName(instance);

	confirmAction({
		title: `Drain ${name}`,
		effect: (
			<p>
				Sends no new clients to {name}. Load balancers let its open connections finish. It then stays out of service
				until you end its maintenance. A drain can also end with a deregistration, a restart of the container or its
				agent, or a reboot. Use maintenance to keep the instance out for longer.
			</p>
		),
		withdrawal: withdrawalOf(instance),
		field: { label: "Drain timeout", initial: "10s" },
		verb: "Drain",
		run: async (time) => {
			const { count, undo } = await startMaintenance([toTarget(instance)], () => drain(node, id, time));
			if (count === 0) notify(`Nothing changed, because ${name} is already in maintenance.`);
			else notify(`A drain was started for ${name}.`, undo);
		},
	});
}

function askToDeregister(instance: Instance): void {
	const { ID: id } = instance.Service;
	const { Node: node } = instance.Node;
	const name = instanceName(instance);
	// The effect depends on the status of the node's agent.
	const effects = {
		alive: `Removes ${name} and its checks from the agent on ${node}. If a configuration file defines it, remove it there too, or it returns when the agent restarts or reloads. A program that registered it, such as the registrator, may do so again. It then returns without its drain.`,
		failed: `Removes ${name} from the catalog, because the agent on ${node} has failed. If the agent returns, it registers the instance again.`,
		none: `Removes ${name} from the catalog. The program that registered it may do so again.`,
	};

	confirmAction({
		title: `Deregister ${name}`,
		effect: <p>{effects[agentStatus(instance.Checks)]}</p>,
		withdrawal: withdrawalOf(instance),
		verb: "Deregister",
		run: async () => {
			await deregister(node, id);
			notify(`${name} was deregistered.`);
		},
	});
}
