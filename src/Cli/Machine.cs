using Azure.Core;
using Baton.Cli.Access.Login;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime;
using Baton.Deployment;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;

namespace Baton.Cli;

/// <summary>What a test gives a command in place of this machine.</summary>
/// <param name="Time">The clock.</param>
/// <param name="Transport">The network.</param>
/// <param name="Variable">The environment's variables.</param>
/// <param name="Output">Standard output.</param>
/// <param name="Error">Standard error.</param>
internal sealed record MachinePorts(
    TimeProvider Time, ITransport Transport, Func<string, string?> Variable, TextWriter Output, TextWriter Error)
{
    /// <summary>Standard input.</summary>
    public Stream Input { get; init; } = Stream.Null;

    /// <summary>Whether a person types that input, and sees standard error.</summary>
    public bool IsTerminal { get; init; }

    public Random Random { get; init; } = Random.Shared;

    public IdSource Ids { get; init; } = IdSource.Secure;

    /// <summary>Who is signed in to Entra ID. The default is nobody, and never the user of this machine.</summary>
    public TokenCredential? Credential { get; init; }

    /// <summary>The current directory.</summary>
    public string? Folder { get; init; }

    /// <summary>azd and Azure. The default is none, and never those of this machine.</summary>
    public DeploymentDependencies? Deployment { get; init; }
}

/// <summary>What the running command takes from its machine. Commands are static, so it flows with their calls.</summary>
internal static class Machine
{
    private static readonly AsyncLocal<MachinePorts?> Ports = new();
    private static readonly Lazy<Stream> StandardInput = new(Utf8Console.OpenInput);
    private static readonly AsyncLocal<Lazy<InputLines>> Lines = new();
    private static readonly AsyncLocal<Lazy<EntraTokens>> Entra = new();

    public static TimeProvider Time => Ports.Value?.Time ?? TimeProvider.System;

    public static Random Random => Ports.Value?.Random ?? Random.Shared;

    public static IdSource Ids => Ports.Value?.Ids ?? IdSource.Secure;

    public static ITransport Transport => Ports.Value?.Transport ?? new TcpTransport();

    /// <summary>Null for the process' own, which may be a terminal or a pipe.</summary>
    public static TextWriter? Output => Ports.Value?.Output;

    public static TextWriter Error => Ports.Value?.Error ?? Console.Error;

    public static Stream Input => Ports.Value?.Input ?? StandardInput.Value;

    /// <summary>One reader for all of a command's questions, since it reads ahead.</summary>
    public static InputLines Answers => Lines.Value!.Value;

    /// <summary>Whether a question would be seen, and could be answered.</summary>
    public static bool IsTerminal => Ports.Value?.IsTerminal ?? !(Console.IsInputRedirected || Console.IsErrorRedirected);

    /// <summary>Whether the input is this process' keyboard, whose echo can be turned off.</summary>
    public static bool HasKeyboard => Ports.Value is null && !Console.IsInputRedirected;

    /// <summary>One cache for all of a command's calls, to either cluster.</summary>
    public static EntraTokens Tokens => Entra.Value!.Value;

    public static string Folder => Ports.Value?.Folder ?? Environment.CurrentDirectory;

    /// <summary>azd and Azure, with azd's login in that tenant.</summary>
    public static DeploymentDependencies Deployment(string? tenantId) => Ports.Value is { } ports
        ? ports.Deployment ?? throw new InvalidOperationException("No deployment dependencies are set.")
        : DeploymentDependencies.OfThisMachine(tenantId);

    public static string? Variable(string name) =>
        Ports.Value is { } ports ? ports.Variable(name) : Environment.GetEnvironmentVariable(name);

    /// <summary>Holds until the calling asynchronous method returns.</summary>
    public static void Use(MachinePorts? ports)
    {
        Ports.Value = ports;
        Lines.Value = new(() => new InputLines(Input));
        Entra.Value = new(() => new EntraTokens(
            ports is null ? EntraTokens.SignedInUser() : ports.Credential ?? throw new InvalidOperationException("No credential is set.")));
    }
}
