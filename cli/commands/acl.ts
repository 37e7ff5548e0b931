import { commandGroup } from "../command.ts";

export const acl = commandGroup("Manage access control: tokens, policies and roles.", {
	"auth-method": {
		summary: "Let programs log in with credentials from another system",
		load: async () => (await import("./acl/auth-method.ts")).authMethod,
	},
	"binding-rule": {
		summary: "Grant permissions to programs that log in",
		load: async () => (await import("./acl/binding-rule.ts")).bindingRule,
	},
	bootstrap: {
		summary: "Create the first token",
		load: async () => (await import("./acl/bootstrap.ts")).bootstrap,
	},
	explain: {
		summary: "Explain why a request is allowed or denied",
		load: async () => (await import("./acl/explain.ts")).aclExplain,
	},
	policy: { summary: "Manage sets of rules", load: async () => (await import("./acl/policy.ts")).policy },
	role: {
		summary: "Manage sets of permissions that several tokens share",
		load: async () => (await import("./acl/role.ts")).role,
	},
	"set-agent-token": {
		summary: "Set a token that the agent uses itself",
		load: async () => (await import("./acl/set-agent-token.ts")).setAgentToken,
	},
	suggest: {
		summary: "Suggest policies for requests that no rule covers",
		load: async () => (await import("./acl/suggest.ts")).aclSuggest,
	},
	"templated-policy": {
		summary: "Show the built-in policy templates",
		load: async () => (await import("./acl/templated-policy.ts")).templatedPolicy,
	},
	token: {
		summary: "Manage the tokens that programs send",
		load: async () => (await import("./acl/token.ts")).token,
	},
});
