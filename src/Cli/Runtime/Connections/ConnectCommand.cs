using System.CommandLine;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.DevHost.Clusters;
using Spectre.Console;

namespace Baton.Cli.Runtime.Connections;

/// <summary><c>connect</c>: remembers a cluster, once it has answered.</summary>
internal static class ConnectCommand
{
    private const string Notes = """
        For a local cluster, its data folder or its secrets file is enough: the command finds the addresses
        and the CA. Messages, imports and drills need the gateway, and so does a machine that cannot reach
        the nodes.

        Most commands use functionKey. promote, switchover, attach, detach, rpo, witness set, witness
        remove, drain, drill, pause, resume and repair need adminKey. topics, groups, transactions, users,
        verify, salvage and drill need clientSecret, or an access token in BATON_TOKEN, which takes
        precedence. attach and drill --region need replicationSecret in the files of both clusters. To work
        without these secrets, use `baton login`.

        The file may have comments and trailing commas. On Linux and macOS it is rejected if other users can
        read it. Connect again when the CA changes.
        """;

    private const string DefaultUrl = "http://127.0.0.1:7071";

    private static readonly Argument<string?> Secrets = new("secrets-file")
    {
        Description = "JSON file with functionKey, adminKey and clientSecret; only its path is saved. "
            + "Or the data folder of a local cluster, such as .baton/data. Without a file, every command reads the secrets from "
            + $"{ClusterSecrets.FunctionKeyVariable}, {ClusterSecrets.AdminKeyVariable} and {ClusterSecrets.ClientSecretVariable}.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> Url = new("--url")
    {
        Description = $"Address of the control plane. Default: that of the local cluster, or {DefaultUrl}.",
    };

    private static readonly Option<string?> Gateway = new("--gateway")
    {
        Description = "Address of the gateway. Default: that of the local cluster.",
    };

    private static readonly Option<string?> Name = new("--name") { Description = "Local name for the cluster. Default: its id." };

    public static Option<string?> CaFile { get; } = new(ClusterProfile.CaOption)
    {
        Description = "PEM file with the private CAs of this cluster and of those that it replicates with. The certificates are saved.",
        HelpName = "file",
    };

    public static Option<string?> ServerName { get; } = new(ClusterProfile.ServerNameOption)
    {
        Description = "The name in the certificates of nodes that have IP addresses: the cluster's Tls:ServerName.",
        HelpName = "name",
    };

    public static Command Create()
    {
        var command = new Command("connect", "Save a cluster's address and the location of its secrets, and make it the default cluster.");
        command.Arguments.Add(Secrets);
        command.Options.Add(Url);
        command.Options.Add(Gateway);
        command.Options.Add(Name);
        command.Options.Add(CaFile);
        command.Options.Add(ServerName);
        command.SetAction((parsed, cancellationToken) => ExitCode.OfAsync(() => RunAsync(parsed, cancellationToken)));
        return command.WithNotes(Notes);
    }

    private static ClusterProfile ProfileOf(ParseResult parsed)
    {
        var path = parsed.GetValue(Secrets);
        if (path is { Length: 0 })
        {
            throw new CannotLookException("The path of the secrets file is empty.", "Give a file, or leave the argument out.");
        }

        var isFolder = Directory.Exists(path);
        var file = path is null ? null : Path.GetFullPath(isFolder ? LocalData.SecretsFileIn(path) : path);
        var url = parsed.GetValue(Url);
        var running = LocalData.Of(file)?.ReadAddresses();
        var controlPlane = TypedAddress.WithoutApi(
            TypedAddress.Parse(Url.Name, url ?? running?.ControlPlane?.OriginalString ?? DefaultUrl));

        // With another --url, the secrets may be those of a cluster elsewhere.
        var isLocal = url is null || controlPlane == running?.ControlPlane;
        var local = isLocal || isFolder ? running : null;
        var gateway = parsed.GetValue(Gateway) ?? (isLocal ? local?.Gateway?.OriginalString : null);
        var serverName = parsed.GetValue(ServerName) ?? (local?.CaFile is null ? "" : LocalCertificates.NodeName);
        return new ClusterProfile(controlPlane, gateway is null ? null : TypedAddress.Parse(Gateway.Name, gateway), file)
            .Trusting(new(CaFile.Name, parsed.GetValue(CaFile) ?? local?.CaFile ?? ""), new(ServerName.Name, serverName));
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var profile = ProfileOf(parsed);
        using var cluster = new ClusterApi(new NamedCluster(string.Empty, profile, ClusterSecrets.Of(profile.SecretsFile)));
        var topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var name = parsed.GetValue(Name) ?? topology.ClusterId;
        ClusterProfiles.Update(saved =>
            new(name, new Dictionary<string, ClusterProfile>(saved.Clusters, StringComparer.Ordinal) { [name] = profile }));
        return await Output.ToAsync(
            output =>
            {
                output.Line(
                    $"Connected {Printable.Plain(name)} at {profile.ControlPlane}: {Lines.Count(topology.Nodes.Count, "node")}, "
                    + $"{Lines.Count(topology.PChannels.Count, "channel")}. Next: baton status");
                return Task.FromResult(ExitCode.Clean);
            },
            () => ExitCode.Clean);
    }
}

/// <summary><c>clusters</c>: which there are, and which is meant where none is named.</summary>
internal static class ClustersCommand
{
    private const string Notes = """
        A command takes its cluster from --cluster, then BATON_CLUSTER, then BATON_URL, then the default.
        With BATON_URL, give a private CA in BATON_CA_FILE and BATON_TLS_SERVER_NAME.

        If the default is a secondary or was superseded, a change of topics, groups, users or the pair runs on
        its primary, where that is connected, and says so on standard error. Reads, and commands about one
        cluster such as promote, salvage and detach without an argument, stay. So does a change of a topic
        that the default has and does not mirror, and `topics restore --id`. With `baton login`, the reads of
        topics, groups and users also leave a default that was superseded, even if it is down.
        """;

    private static readonly Option<string?> Use =
        new("--use") { Description = "Make this cluster the default.", HelpName = "name" };
    private static readonly Option<string?> Forget =
        new("--forget") { Description = "Remove this cluster from the list. Its secrets file is not deleted.", HelpName = "name" };

    public static Command Create()
    {
        var command = new Command(
            "clusters", $"List the connected clusters, which are saved in ~/.config/baton/config.json or ${ClusterProfiles.PathVariable}.");
        command.Options.Add(Use);
        command.Options.Add(Forget);
        command.Options.Add(ClusterCommand.Json);
        command.SetAction((parsed, _) => ExitCode.OfAsync(() => RunAsync(parsed)));
        return command.WithNotes(Notes);
    }

    private static Task<int> RunAsync(ParseResult parsed)
    {
        var use = parsed.GetValue(Use);
        var forget = parsed.GetValue(Forget);
        var profiles = use is null && forget is null ? ClusterProfiles.Read() : ClusterProfiles.Update(saved => Change(saved, use, forget));
        return Output.ToAsync(
            output => Task.FromResult(Print(output, profiles, parsed.GetValue(ClusterCommand.Json))), () => ExitCode.Clean);
    }

    private static ClusterProfiles Change(ClusterProfiles saved, string? use, string? forget)
    {
        if (new[] { use, forget }.FirstOrDefault(n => n is not null && !saved.Clusters.ContainsKey(n)) is { } unknown)
        {
            throw new CannotLookException($"No cluster '{Printable.Plain(unknown)}' is connected.", "`baton clusters` lists them.");
        }

        var left = saved.Clusters.Where(c => c.Key != forget).ToDictionary(StringComparer.Ordinal);
        return new ClusterProfiles(use ?? (saved.Current == forget ? null : saved.Current), left);
    }

    private static int Print(Output output, ClusterProfiles profiles, bool json)
    {
        if (json)
        {
            output.Json(profiles);
            return ExitCode.Clean;
        }

        var table = Lines.Columns("", "CLUSTER", "CONTROL PLANE", "SECRETS");
        foreach (var (name, profile) in profiles.Clusters.OrderBy(c => c.Key, StringComparer.Ordinal))
        {
            table.AddRow(
                name == profiles.Current ? "*" : "",
                Printable.Cell(name),
                Printable.Cell(profile.ControlPlane is { } address ? $"{address}" : "-"),
                Printable.Cell(profile.Login is { } login ? $"{login.Describe()} at {profile.Gateway}"
                    : profile.SecretsFile ?? "from the environment"));
        }

        output.Widen();
        output.Console.Write(table);
        return ExitCode.Clean;
    }
}
