using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Azure.Core;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;
using Baton.Deployment.Sizes;

namespace Baton.Deployment.Rollout;

/// <summary>
/// Fails the deployment unless messages can be written and read through the gateway, and the control plane's queue functions and Durable
/// run. Each attempt returns what went wrong, or null.
/// </summary>
internal sealed class DeploymentCheck(JsonApi gateway, int nodes)
{
    private const string Topic = "baton-deployment-check";

    private string _result = "";

    public static async Task RunAsync(HookContext hook)
    {
        var settings = hook.Settings;
        var retries = hook.NewRetries();

        // A gateway without the client secret takes only a token, which the person who deploys may not have.
        var token = settings.Or("BATON_ACCEPT_CLIENT_SECRET", "true") == "true"
            ? await hook.ReadSecretAsync("client-secret", retries)
            : settings["BATON_TOKEN"];
        var check = new DeploymentCheck(hook.Gateway(token.Length > 0 ? token : null), ClusterSize.Of(settings).Nodes);
        await retries.UntilAsync(
            $"write and read through {settings["BATON_GATEWAY_URL"]}",
            token.Length > 0 ? check.WriteOrReadAsync : check.HasRouteAsync,
            CancellationToken.None);
        await ControlPlaneProbe.RunAsync(hook, await hook.ReadSecretAsync("function-key", hook.NewRetries()));

        hook.Say($"The cluster works: {check._result}.");
        hook.Say("Both queue functions and an orchestration handled a probe.");
        if (!settings.Has("BATON_ALERT_EMAIL") && !settings.Has("BATON_ALERT_ACTION_GROUP_ID"))
        {
            hook.Say("To get alerts, set BATON_ALERT_EMAIL, and run azd provision.");
        }

        if (settings["BATON_HELD_NODES"] == "1")
        {
            hook.Say("node-0 keeps its version and settings. To finish, set BATON_HELD_NODES to 0, and run azd up.");
        }
    }

    private static bool IsRejectedAs(Reply reply, string code) => reply.Status == 409 && (string?)reply.Json["code"] == code;

    private static List<string> Channels(Reply topic) => [.. (topic.Json["topic"]?["partitions"]).Items().Select(p => $"{p["channel"]}")];

    private async Task<string?> HasRouteAsync()
    {
        _result = "the gateway has a route. No write was checked: set BATON_TOKEN to a superuser's token for that";
        return (await GetAsync("/health")).Failure;
    }

    // A partition for each node, so that the check reaches all that lead. An interrupted run may have left the topic.
    private async Task<string?> WriteOrReadAsync()
    {
        var created = await ApplyAsync(new() { ["name"] = Topic, ["type"] = "CreateTopic", ["partitions"] = nodes });
        if (!created.Succeeded && !IsRejectedAs(created, "Conflict"))
        {
            return await ReadIfNotPrimaryAsync(created);
        }

        var topic = await GetAsync($"/metadata/topics/{Topic}");
        if (!topic.Succeeded || Channels(topic) is not [_, ..] channels)
        {
            return topic.Failure ?? $"{Topic} has no partitions: {topic.Body}";
        }

        foreach (var channel in channels)
        {
            var payload = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));
            var messages = new JsonObject { ["messages"] = new JsonArray(new JsonObject { ["payload"] = payload }) };
            var written = await PostAsync($"/channels/{channel}/messages", messages);
            if (!written.Succeeded)
            {
                return await ReadIfNotPrimaryAsync(written);
            }

            var read = await GetAsync($"/channels/{channel}/messages?from={written.Json["firstLsn"]}&max=1");
            if (!read.Succeeded || (string?)read.Json["messages"].Items().FirstOrDefault()?["payload"] != payload)
            {
                return read.Failure ?? $"{channel} returned another message than was written: {read.Body}";
            }
        }

        _result = $"wrote and read a message in each partition of {Topic}";
        return (await ApplyAsync(new() { ["name"] = Topic, ["type"] = "DeleteTopic" })).Failure;
    }

    private async Task<string?> ReadIfNotPrimaryAsync(Reply failedWrite)
    {
        const string NoWrite = "This cluster is not the primary, so no write was checked";
        if (!IsRejectedAs(failedWrite, "ReplicateViolation"))
        {
            return failedWrite.Failure;
        }

        var topics = await GetAsync("/metadata/topics?max=1");
        if (!topics.Succeeded || topics.Json["topics"] is not JsonArray list)
        {
            return topics.Failure ?? $"unexpected response: {topics.Body}";
        }

        if ((string?)list.FirstOrDefault()?["name"] is not { } name)
        {
            _result = $"read the metadata, which has no topic. {NoWrite}";
            return null;
        }

        var topic = await GetAsync($"/metadata/topics/{name}");
        if (!topic.Succeeded || Channels(topic) is not [var channel, ..])
        {
            return topic.Failure ?? $"{name} has no partitions: {topic.Body}";
        }

        // 416: retention has deleted the start of the log.
        var read = await GetAsync($"/channels/{channel}/messages?max=1");
        _result = $"read topic {name}. {NoWrite}";
        return read.Status == 416 ? null : read.Failure;
    }

    private Task<Reply> ApplyAsync(JsonObject command) => PostAsync("/metadata/commands", new() { ["commands"] = new JsonArray(command) });

    private Task<Reply> PostAsync(string path, JsonObject body) =>
        gateway.SendAsync(RequestMethod.Post, path, body, CancellationToken.None);

    private Task<Reply> GetAsync(string path) => gateway.GetAsync(path, CancellationToken.None);
}
