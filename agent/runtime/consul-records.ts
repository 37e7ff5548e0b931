import { fromPlainData } from "../../lib/json/index.ts";
import { isMaintenanceCheck } from "../../protocol/api/index.ts";
import type { ForeignRecords } from "../local/index.ts";
import {
	buildServiceRegistration,
	buildStandaloneCheck,
	checkFields,
	type RegistrationRules,
	serviceFields,
} from "../registration/index.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The content of a file in which Consul stores a check. */
interface CheckFile {
	readonly Token: string;
	readonly Check: Fields;
	/** The definition of the check's probe; null for maintenance checks. */
	readonly ChkType: Fields | null;
}

/**
 * Script checks are accepted here. If the configuration forbids them, the local agent disables them when it restores
 * the checks.
 */
const rules: RegistrationRules = { source: "file", lenient: true, scriptChecks: true };

const storedServiceFields = [
	"ID",
	"Tags",
	"Address",
	"TaggedAddresses",
	"Meta",
	"Port",
	"SocketPath",
	"Weights",
	"EnableTagOverride",
];

/**
 * Reads the files in which a Consul agent stores its services, checks and TTL check updates, so that disco can take
 * over a client agent's data directory. On invalid content, the functions throw a registration error or a TypeError.
 */
export const consulRecords: ForeignRecords = {
	service(file) {
		const { Token: token, Service: service } = file as { readonly Token: string; readonly Service: Fields };
		const fields = Object.fromEntries(storedServiceFields.map((name) => [name, service[name]]));
		const registration = fromPlainData(withoutEmpty({ ...fields, Name: service["Service"] }));
		return { content: buildServiceRegistration(serviceFields(registration, ""), rules).service, token };
	},

	check(file) {
		const { Token: token, Check, ChkType } = file as CheckFile;
		const { CheckID, Name, ServiceID, ServiceName, ServiceTags, Notes, Status } = Check;
		// Drop the fields for Consul's service mesh proxies.
		const { ProxyHTTP: _, ProxyGRPC: __, ...probeFields } = ChkType ?? {};
		const fields = { ...probeFields, CheckID, Name, ServiceID, Notes, Status };

		const isMaintenance = isMaintenanceCheck(String(CheckID));
		const plan = isMaintenance
			? maintenancePlan(Check)
			: buildStandaloneCheck(checkFields(fromPlainData(withoutEmpty(fields)), ""), rules);

		const content = { ...plan.content, serviceName: String(ServiceName), serviceTags: ServiceTags as string[] | null };
		return { plan: { ...plan, content }, content, token };
	},

	state(file) {
		const { CheckID, Status, Output, Expires } = file as Readonly<Record<string, unknown>>;
		return { checkId: CheckID, status: Status, output: Output, expiresAtMs: Number(Expires) * 1000 };
	},
};

/**
 * Returns the plan of a maintenance check: it is critical, and nothing probes it. The store adds the missing fields.
 */
function maintenancePlan({ CheckID, Name, ServiceID, Notes }: Fields) {
	const content = { checkId: CheckID, name: Name, status: "critical", notes: Notes, serviceId: ServiceID };
	return { kind: "maintenance", intervalMs: 0, content: { ...content, type: "maintenance" } };
}

/** Removes empty fields. Consul's files contain every field, but a registration has only those that it needs. */
function withoutEmpty(fields: Fields): Fields {
	const isEmpty = (name: string, value: unknown) =>
		value === null ||
		value === undefined ||
		value === "" ||
		value === 0 ||
		// `H2PingUseTLS` defaults to true, so an explicit false must be kept.
		(value === false && name !== "H2PingUseTLS");

	return Object.fromEntries(Object.entries(fields).filter(([name, value]) => !isEmpty(name, value)));
}
