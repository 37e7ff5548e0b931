import { useRef } from "preact/hooks";
import { type BriefEntry, useInstances } from "../../api/catalog.ts";
import { afterStatus, faults, instanceState, lostServers, routes, sumTraffic } from "../../api/situation.ts";
import { CopyButton, copy } from "../../components/copy.tsx";
import { Facts, metaPairs, renderTags } from "../../components/facts.tsx";
import { Icon } from "../../components/icon.tsx";
import { Empty, Loaded, Section, Title } from "../../components/page.tsx";
import { ServiceActions } from "../../components/service-actions.tsx";
import { Badge } from "../../components/state.tsx";
import { formatTime } from "../../components/time.tsx";
import { UsedBy } from "../../components/used-by.tsx";
import { countStates, describeService, faultLabels } from "../../health.ts";
import { currentPage, linkTo } from "../../router.ts";
import { settings } from "../../settings.ts";
import { DashboardLink } from "../dashboard-link.tsx";
import { RouteLink } from "../routes/route-link.tsx";
import { formatErrorRate, formatRate } from "../routes/traffic.ts";
import { instanceAddress } from "./instance-rows.ts";
import { Instances } from "./instances.tsx";

interface ServicePageProps {
	readonly name: string;
	/** The key of an instance that starts expanded, or an empty string. */
	readonly instance: string;
}

/** Maximum number of faults shown above the instances. */
const faultsMax = 5;

/** Shows a service's instances, why they are unhealthy, and who uses the service. */
export function ServicePage({ name, instance }: ServicePageProps) {
	const live = afterStatus(useInstances(name).value);
	const { value: instances = [] } = live;
	const hasLostInstances = lostServers.value.some(({ services }) => services.includes(name));

	// Remember when the last instance left. It is null while there are instances.
	const removedAt = useRef<Date | null | undefined>(undefined);
	const isEmpty = instances.length === 0 && !hasLostInstances;
	if (!isEmpty) removedAt.current = null;
	else if (removedAt.current === null && live.value !== undefined) removedAt.current = new Date();

	// The figures are the last known ones, which turn grey when they are old.
	const counts = countStates(
		instances.map(({ Node, Service, Checks }) => instanceState(Node.Node, Service.ID, Checks, /* isStale */ false)),
	);
	const ownFaults = faults.value.get(name) ?? [];
	const { state, health } = describeService(counts, { faults: ownFaults, hasLostInstances });
	// An ejection is shown in the row of its instance.
	const notices = ownFaults.flatMap(({ kind, reason }) => (kind === "ejected" ? [] : { kind, reason }));
	const badge =
		instances.length > 0 ? (
			<Badge state={state} text={`${health}${hasLostInstances ? ", others lost" : ""}`} />
		) : (
			hasLostInstances && live.value !== undefined && <Badge state="critical" text="No instance" />
		);

	return (
		<>
			<Title text={name} before={<a href={linkTo("services")}>Services</a>} badge={badge}>
				{instances.length > 0 && (
					<DashboardLink kind="service" Service={{ Name: name, Meta: instances[0]?.Service.Meta ?? null }} />
				)}
				{instances.length > 0 && <CopyAddresses instances={instances} />}
				{instances.length > 0 && <ServiceActions name={name} instances={instances} />}
			</Title>
			{notices.slice(0, faultsMax).map(({ kind, reason }, at) => (
				<p key={at} class={`notice ${kind === "route-down" || kind === "route-unserved" ? "critical" : "warning"}`}>
					{faultLabels[kind]}: {reason}
				</p>
			))}
			<Loaded live={live}>
				{() =>
					isEmpty ? (
						<Empty>
							{removedAt.current
								? `The last instance left at ${formatTime(removedAt.current)}.`
								: "This service has no instances."}{" "}
							Instances will appear here once registered.{" "}
							<a href={`${linkTo("changes")}?service=${encodeURIComponent(name)}`}>See what changed</a>
						</Empty>
					) : (
						<>
							<ServiceFacts name={name} instances={instances} />
							<Instances service={name} instances={instances} opened={instance} />
						</>
					)
				}
			</Loaded>
			<Section title="Used by">
				<UsedBy of={{ service: name }} />
			</Section>
		</>
	);
}

/** Maximum number of tags shown above the instances. Each instance's definition lists all of its tags. */
const tagsMax = 12;

function ServiceFacts({ name, instances }: { readonly name: string; readonly instances: readonly BriefEntry[] }) {
	const serviceRoutes = routes.value.filter(({ route }) => route.Service === name && route.State !== "refused");
	const traffic = sumTraffic(serviceRoutes);

	const { datacenter } = currentPage.value;
	const dnsName = `${name}.service.${datacenter === settings.datacenter ? "" : `${datacenter}.`}${settings.domain}`;

	const tags = [...new Set(instances.flatMap(({ Service }) => Service.Tags))].slice(0, tagsMax);
	const commonMeta = Object.entries(instances[0]?.Service.Meta ?? {}).filter(([key, value]) =>
		instances.every(({ Service }) => Service.Meta?.[key] === value),
	);

	return (
		<Facts
			facts={{
				Route: serviceRoutes.map(({ route }) => <RouteLink key={route.Address} address={route.Address} />),
				"DNS name": (
					<>
						<code>{dnsName}</code>
						<CopyButton text={dnsName} label="Copy the DNS name" />
					</>
				),
				Traffic: serviceRoutes.length > 0 && `${formatRate(traffic)} req/s, ${formatErrorRate(traffic)} fail`,
				Tags: renderTags(tags),
				Metadata: renderTags(metaPairs(Object.fromEntries(commonMeta)).slice(0, tagsMax), linkTo("services")),
			}}
		/>
	);
}

/** Copies the addresses of the working instances, one per line. */
function CopyAddresses({ instances }: { readonly instances: readonly BriefEntry[] }) {
	const working = instances.filter(({ Checks: checks }) => checks.every(({ Status: status }) => status !== "critical"));
	return (
		<button
			type="button"
			disabled={working.length === 0}
			onClick={() => void copy(working.map(instanceAddress).join("\n"))}
		>
			<Icon name="copy" />
			Copy {working.length === 1 ? "address" : "addresses"}
		</button>
	);
}
