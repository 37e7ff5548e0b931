import { X509Certificate } from "node:crypto";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { agentReadPermission } from "./agent.ts";

const criticalDaysDefault = 7;
const warningDaysDefault = 30;

/**
 * `/v1/agent/metrics/certificates`, which newer Consul versions provide, reports how long the agent's certificates
 * remain valid.
 */
export const agentCertificatesRoutes: readonly Route[] = [
	{
		path: "/v1/agent/metrics/certificates",
		about: { GET: { summary: "Read how long the agent's certificates remain valid" } },
		methods: {
			GET: {
				permission: agentReadPermission,
				handle: listCertificates,
			},
		},
	},
];

function listCertificates(_request: ApiRequest, { config, clock, ownCertificates }: Context): Reply {
	const { criticalDays = criticalDaysDefault, warningDays = warningDaysDefault } = config.certificateDays ?? {};
	const { rpc, https } = ownCertificates();

	// RPC and HTTPS usually share one certificate, which is then listed once, under the name that Consul uses. If only
	// HTTPS has a certificate, it takes that first entry too.
	const candidates = [
		{ id: "agent-tls", name: "Agent TLS Certificate", type: "agent", subtype: "server", pem: rpc ?? https },
		{ id: "agent-https", name: "HTTPS Certificate", type: "agent", subtype: "https", pem: rpc && https },
	];
	const distinct = rpc === https ? candidates.slice(0, 1) : candidates;

	const entries = distinct.flatMap(({ pem, ...names }) => {
		if (pem === undefined) return [];

		const { subject, issuer, validTo } = new X509Certificate(pem);
		const seconds = Math.trunc((Date.parse(validTo) - clock.nowMs()) / 1000);
		const days = Math.trunc(seconds / 86_400);
		const severity = chooseSeverity(days, criticalDays, warningDays);

		return [
			{
				...names,
				subject: joinNameComponents(subject),
				issuer: joinNameComponents(issuer),
				not_after: new Date(validTo).toISOString(),
				days_remaining: days,
				seconds_remaining: seconds,
				...severity,
			},
		];
	});

	return json({
		certificates: entries,
		summary: {
			total: entries.length,
			by_severity: Object.fromEntries(
				[critical, warning, info].map(({ severity }) => [
					severity.toLowerCase(),
					entries.filter((each) => each.severity === severity).length,
				]),
			),
			by_type: entries.length === 0 ? {} : { agent: entries.length },
			total_with_failures: 0,
			expiring_soon_with_failures: 0,
		},
		thresholds: { critical_days: criticalDays, warning_days: warningDays },
		cached: false,
		cache_expires_at: new Date(clock.nowMs()).toISOString(),
	});
}

const critical = { severity: "CRITICAL", severity_score: 90, color: "red" };
const warning = { severity: "WARNING", severity_score: 50, color: "yellow" };
const info = { severity: "INFO", severity_score: 10, color: "green" };

function chooseSeverity(daysRemaining: number, criticalDays: number, warningDays: number): typeof info {
	if (daysRemaining < criticalDays) return critical;
	return daysRemaining < warningDays ? warning : info;
}

/** Joins the components of a distinguished name, which Node separates with line breaks. */
function joinNameComponents(name: string | undefined): string {
	return (name ?? "").replaceAll("\n", ",");
}
