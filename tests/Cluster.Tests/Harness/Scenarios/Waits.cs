using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>Waits in virtual time for what only a request can show.</summary>
internal static class Waits
{
    /// <summary>Longer than the five minutes of the control plane's timer.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Polls until <paramref name="holds"/>, less and less often. A request that fails means "not yet".</summary>
    public static async Task EventuallyAsync(this TestCluster cluster, string what, Func<Task<bool>> holds, TimeSpan? interval = null)
    {
        HttpRequestException? failure = null;
        for (var began = cluster.Now; cluster.Now - began < Timeout;)
        {
            try
            {
                if (await holds())
                {
                    return;
                }

                failure = null;
            }
            catch (HttpRequestException e)
            {
                failure = e;
            }

            await cluster.AdvanceAsync(interval ?? MinInterval + ((cluster.Now - began) / 10));
        }

        throw new TimeoutException($"Timed out waiting until {what}. {failure?.Message}", failure);
    }

    /// <summary>Runs a command once, and checks its exit code and that it prints <paramref name="text"/>.</summary>
    public static async Task<string> ExpectAsync(this TestCluster cluster, string command, int exitCode = 0, string text = "")
    {
        var result = await cluster.Operator.RunAsync(command);
        Assert.True(
            Fits(result, exitCode, text),
            $"Expected exit code {exitCode} and \"{text}\" of `baton {command}`, but got {result.ExitCode}:\n{result.Output}");
        return result.Output;
    }

    /// <summary>Repeats a command until it has that exit code and prints <paramref name="text"/>.</summary>
    public static async Task ExpectEventuallyAsync(this TestCluster cluster, string command, int exitCode = 0, string text = "")
    {
        CommandResult? result = null;
        try
        {
            await cluster.EventuallyAsync(
                $"`baton {command}` has exit code {exitCode} and prints \"{text}\"",
                async () => Fits(result = await cluster.Operator.RunAsync(command), exitCode, text));
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}It has {result!.ExitCode} and prints:\n{result.Output}", e);
        }
    }

    private static bool Fits(CommandResult result, int exitCode, string text)
    {
        // The signature of a witness' URL is a secret.
        Assert.DoesNotContain("sig=", result.Output, StringComparison.Ordinal);
        return result.ExitCode == exitCode && result.Output.Contains(text, StringComparison.Ordinal);
    }
}
