import type { CheckContent } from "../endpoints/index.ts";
import type { Source } from "../registration/index.ts";
import type { AgentTokens } from "./agent-tokens.ts";
import { nodeUnit } from "./desired-unit.ts";
import type { RegistrationTable } from "./registration-table.ts";

/** Chooses the ACL tokens with which this agent writes to the catalog. */
export interface RegistrationTokens {
	/**
	 * Returns the token for the service with the ID `unit`, or the agent's own token if `unit` is `nodeUnit` or the
	 * service no longer exists.
	 */
	forUnit(unit: string): string;
	forCheck(check: CheckContent): string;
	/** Remembers the tokens of a registration, because they are needed to deregister it after it has left the table. */
	remember(unit: string, writtenChecks: readonly CheckContent[]): void;
	/** Returns the remembered token for deregistering a service or a check, and forgets it. */
	forRemovedService(id: string): string;
	forRemovedCheck(id: string): string;
}

/**
 * A registration is written with the token that it was registered with. Without one, it uses the agent's token for file
 * registrations or for requests, depending on its source. The node's record, and removals for which no token was
 * remembered, use the agent's own token.
 */
export function createRegistrationTokens(table: RegistrationTable, tokens: AgentTokens): RegistrationTokens {
	/**
	 * The tokens of the registrations in the catalog. Registrations without their own token have no entry, so on most
	 * agents these maps are empty.
	 */
	const serviceTokens = new Map<string, string>();
	const checkTokens = new Map<string, string>();

	function effectiveToken(registration: { readonly token: string; readonly source: Source }): string {
		return registration.token || defaultToken(registration.source);
	}

	function defaultToken(source: Source): string {
		return source === "file" ? tokens.forFileRegistrations() : tokens.forRequests();
	}

	function takeToken(tokensById: Map<string, string>, id: string): string {
		const token = tokensById.get(id);
		tokensById.delete(id);
		return token ?? tokens.forAgent();
	}

	return {
		forUnit(unit) {
			const service = unit === nodeUnit ? undefined : table.services.get(unit);
			return service === undefined ? tokens.forAgent() : effectiveToken(service);
		},

		forCheck({ checkId }) {
			const check = table.checks.get(checkId);
			return check === undefined ? tokens.forAgent() : effectiveToken(check);
		},

		remember(unit, writtenChecks) {
			setOrDelete(serviceTokens, unit, table.services.get(unit)?.token);
			for (const { checkId } of writtenChecks) setOrDelete(checkTokens, checkId, table.checks.get(checkId)?.token);
		},

		forRemovedService: (id) => takeToken(serviceTokens, id),
		forRemovedCheck: (id) => takeToken(checkTokens, id),
	};
}

function setOrDelete(tokensById: Map<string, string>, id: string, token = ""): void {
	if (token === "") tokensById.delete(id);
	else tokensById.set(id, token);
}
