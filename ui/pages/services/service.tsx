import { useRef } from "preact/hooks";
import { type BriefEntry, useInstances } from "../../api/catalog.ts";
import { lostServers, routes, sumTraffic } from "../../api/situation.ts";
import { CopyButton, copy } from "../../components/copy.tsx";
import { Facts, metaPairs, renderTags } from "../../components/facts.tsx";
import { Icon } from "../../components/icon.tsx";
import { Loaded, Section, Title } from "../../components/page.tsx";
import { ServiceActions } from "../../components/service-actions.tsx";
import { Badge } from "../../components/state.tsx";
import { formatTime } from "../../components/time.tsx";
import { UsedBy } from "../../components/used-by.tsx";
import { countStates, describeCounts, stateOfCounts, stateOfInstance } from "../../health.ts";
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

/** Shows a service's instances, why they are unhealthy, and who uses the service. */
export function ServicePage({ name, instance }: ServicePageProps) {
	const live = useInstances(name).value;
	const { value: instances = [] } = live;
	const hasLostInstances = lostServers.value.some(({ services }) => services.includes(name));

	// Remember the instances, so that their last state can be shown after all of them are deregistered. The spread comes
	// last, so that `removedAt` keeps its first value.
	const lastSeen = useRef<{ readonly instances: readonly BriefEntry[]; readonly removedAt?: Date }>({ instances: [] });
	if (instances.length > 0 || hasLostInstances) lastSeen.current = { instances };
	else if (live.value !== undefined) lastSeen.current = { removedAt: new Date(), ...lastSeen.current };
	const { instances: shown, removedAt } = lastSeen.current;

	const counts = countStates(instances.map(({ Checks: checks }) => stateOfInstance(checks)));
	const badge =
		instances.length > 0 ? (
			<Badge
				state={stateOfCounts(counts, hasLostInstances)}
				text={`${describeCounts(counts)}${hasLostInstances ? ", others lost" : ""}`}
			/>
		) : (
			hasLostInstances && live.value !== undefined && <Badge state="critical" text="No instance" />
		);

	return (
		<>
			<Title text={name} before={<a href={linkTo("services")}>Services</a>} badge={badge}>
				{shown.length > 0 && (
					<DashboardLink kind="service" Service={{ Name: name, Meta: shown[0]?.Service.Meta ?? null }} />
				)}
				{instances.length > 0 && <CopyAddresses instances={instances} />}
				{instances.length > 0 && <ServiceActions name={name} instances={instances} />}
			</Title>
			<Loaded live={live}>
				{() =>
					shown.length === 0 && !hasLostInstances ? (
						<p class="empty">This service has no instances. They will appear here once registered.</p>
					) : (
						<>
							{removedAt !== undefined && (
								<p class="notice">The last instance left at {formatTime(removedAt)}. This is the last known state.</p>
							)}
							<ServiceFacts name={name} instances={shown} />
							<Instances service={name} instances={shown} opened={instance} />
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
