using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.DeadMachine;

/// <summary>
/// A mount namespace in which names come only from a hosts file of its own. Once that file is a pipe without a writer, every lookup blocks
/// in the C library, as it does behind a dead DNS server.
/// </summary>
internal sealed class PrivateResolver(ChildProcess owner) : IAsyncDisposable
{
    private const string Script = """
        echo "127.0.0.1 localhost $(uname -n) $*" >hosts
        echo 'hosts: files' >nsswitch.conf
        mkfifo silent
        mount --bind hosts /etc/hosts
        mount --bind nsswitch.conf /etc/nsswitch.conf
        echo ready
        while read -r _; do mount --bind silent /etc/hosts; echo silent; done
        """;

    public static async Task<PrivateResolver> StartAsync(string folder, params string[] names)
    {
        string[] arguments = ["--map-root-user", "--mount", "sh", "-ec", Script, "resolver", .. names];
        var resolver = new PrivateResolver(ChildProcess.Start(new ChildProcessStart("resolver", "unshare", arguments, folder)));
        await resolver.UntilAsync("ready");
        return resolver;
    }

    public ChildProcessStart Enter(ChildProcessStart start) => start with
    {
        FileName = "nsenter",
        Arguments = [$"--target={owner.Id}", "--user", "--mount", "--preserve-credentials", "--wd", start.FileName, .. start.Arguments],
    };

    public async Task SilenceAsync()
    {
        await owner.SayAsync("silence", default);
        await UntilAsync("silent");
    }

    public ValueTask DisposeAsync() => owner.DisposeAsync();

    private async Task UntilAsync(string line) => await owner.WaitForLineAsync(l => l == line, TimeSpan.FromMinutes(1), default);
}
