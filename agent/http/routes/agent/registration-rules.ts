import type { RegistrationRules } from "../../../registration/index.ts";
import { isLocalCaller } from "../../handler/local-caller.ts";
import type { HttpConfig } from "../../handler/options.ts";
import type { ApiRequest } from "../../handler/route.ts";

/**
 * Returns the rules for the services and checks in a request. Unless ACLs deny by default, anybody who reaches the API
 * could run commands through a script check, so only callers on this machine may register one.
 */
export function registrationRules(
	request: Pick<ApiRequest, "connectionAddress" | "headers">,
	config: Pick<HttpConfig, "compat" | "deniesByDefault" | "isOwnAddress" | "scriptChecks">,
): RegistrationRules {
	const { compat, deniesByDefault, isOwnAddress, scriptChecks } = config;
	const isCallerUntrusted = scriptChecks && !compat && !deniesByDefault && !isLocalCaller(request, isOwnAddress);
	return { source: "api", lenient: !compat, scriptChecks, isCallerUntrusted };
}
