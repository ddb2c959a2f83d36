using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.StatusPage;

/// <summary>A script of folder <c>Browser</c>, which looks at the status page in a Chromium of its own.</summary>
internal static class BrowserScript
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>Where the scripts are, with their packages.</summary>
    public static string Folder { get; } = Path.Combine(DocsPage.Root, "tests", "DevHost.Tests", "StatusPage", "Browser");

    /// <summary>Starts it.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="server">Whose page it looks at.</param>
    /// <param name="secret">What that page asks for.</param>
    /// <param name="more">What the script takes beside that.</param>
    public static ChildProcess Start(string name, Uri server, string secret, object? more = null)
    {
        var arguments = JsonSerializer.SerializeToNode(more ?? new { }, BatonJson.Options)!.AsObject();
        arguments["chromium"] = Tools.Chromium;
        arguments["url"] = new Uri(server, "status").ToString();
        arguments["secret"] = secret;
        return ChildProcess.Start(new ChildProcessStart(
            name, "node", [Path.Combine(Folder, $"{name}.cjs"), arguments.ToJsonString()]));
    }

    /// <summary>Waits until it may go on.</summary>
    public static Task WatchesAsync(this ChildProcess script) =>
        script.WaitForLineAsync(l => l == "watching", Patience, CancellationToken.None);

    /// <summary>Waits for its end, and fails with what it says where it found something wrong.</summary>
    public static async Task PassesAsync(this ChildProcess script)
    {
        await script.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        Assert.True(script.ExitCode == 0, script.LastLines());
    }
}
