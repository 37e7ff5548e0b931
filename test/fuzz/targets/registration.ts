import { parseTxn } from "../../../agent/http/routes/txn-operations.ts";
import { parseDeregistration, parseRegistration } from "../../../agent/registration/catalog-registration.ts";
import { parseServiceRegistration, parseServiceRegistrations } from "../../../agent/registration/service-bodies.ts";
import { filesIn } from "../samples.ts";
import { refused, type Target, withCode } from "../target.ts";

const rules = { source: "api", lenient: false, scriptChecks: true } as const;
const isRefusal = withCode(
	...["JSON_INVALID", "JSON_FIELD_INVALID", "SERVICE_INVALID", "CHECK_INVALID", "CATALOG_INVALID", "HTTP_BAD_REQUEST"],
);

/** Bodies that register services, checks and nodes, and transactions. */
export const target: Target = {
	bytesMax: 512 * 1024,
	*samples() {
		yield '{"Name": "web", "ID": "w1", "Port": 80, "Tags": ["a"], "Meta": {"b": "c"}, "Check": {"HTTP": "http://x/", "Interval": "10s"}}';
		for (const file of filesIn(
			"test/conformance/http/scenarios",
			/^(?:txn|catalog|agent-service)\.json$/,
			Number.POSITIVE_INFINITY,
		))
			yield* bodiesIn(file);
	},
	run(input, nextPass) {
		const text = input.toString();
		refused(() => parseServiceRegistration(text, rules), isRefusal);
		nextPass();
		refused(() => parseServiceRegistrations(text, rules), isRefusal);
		nextPass();
		refused(() => parseRegistration(text, "dc1"), isRefusal);
		nextPass();
		refused(() => parseDeregistration(text), isRefusal);
		nextPass();
		refused(() => parseTxn(text, "dc1"), isRefusal);
	},
};

function bodiesIn(file: Buffer): string[] {
	const bodies: string[] = [];
	JSON.parse(file.toString(), (name, value: unknown) => {
		if (name === "body" && typeof value === "object") bodies.push(JSON.stringify(value));
		return value;
	});
	return bodies;
}
