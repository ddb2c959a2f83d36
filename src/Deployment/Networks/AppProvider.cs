using Azure.Core;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Networks;

/// <summary>
/// A deployment registers only the providers of its resources. The function app's subnet needs Microsoft.App, whose first resource comes
/// after the app.
/// </summary>
internal static class AppProvider
{
    private const string Version = "api-version=2021-04-01";

    public static async Task RegisterAsync(HookContext hook)
    {
        var provider = $"{ClusterGroup.SubscriptionId(hook.Settings)}/providers/Microsoft.App";
        if (await WhyNotRegisteredAsync() is null)
        {
            return;
        }

        hook.Say("Registering the resource provider Microsoft.App.");
        if ((await hook.SendToAzureAsync(RequestMethod.Post, $"{provider}/register?{Version}")).Failure is { } failure)
        {
            throw new DeploymentException(
                $"Failed to register Microsoft.App: {failure}\n"
                + "Ask an owner of the subscription to run: az provider register -n Microsoft.App");
        }

        await hook.NewRetries().UntilAsync("register Microsoft.App", WhyNotRegisteredAsync, CancellationToken.None);

        async Task<string?> WhyNotRegisteredAsync()
        {
            var reply = await hook.GetResourceAsync($"{provider}?{Version}");
            var state = (string?)reply.Json["registrationState"];
            return reply.Failure ?? (state == "Registered" ? null : $"its state is {state}");
        }
    }
}
