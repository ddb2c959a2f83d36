extern alias cli;

using System.CommandLine;
using System.Text;
using Baton.Edge.Connections;
using cli::Baton.Cli;
using cli::Baton.Cli.Runtime.Connections;
using cli::Baton.Cli.Runtime.Text;

namespace Baton.Cli.Tests;

/// <summary>The machine for a part of a command that a test calls directly. It holds until the method that creates it returns.</summary>
internal sealed class Terminal : IDisposable
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();
    private readonly MemoryStream _input;
    private readonly ClusterApi _api;

    public Terminal(string input = "", TimeProvider? time = null)
    {
        _input = new MemoryStream(Encoding.UTF8.GetBytes(input));
        Machine.Use(new MachinePorts(time ?? TimeProvider.System, new TcpTransport(), _ => null, _output, _error) { Input = _input });
        Output = new Output(_output);
        Output.Widen();
        _api = new ClusterApi(new NamedCluster("a", new ClusterProfile(new Uri("http://never-called.invalid")), new(null, null, null)));
    }

    public Output Output { get; }

    /// <summary>A command without options.</summary>
    public Asked Command => new(new Command("test").Parse([]), _api, Output);

    public string Text => Run.Output;

    public string Error => Run.Error;

    public string[] Lines => Run.Lines;

    /// <inheritdoc cref="BatonRun.Rows"/>
    public string[] Rows => Run.Rows;

    private BatonRun Run => new(0, _output.ToString(), _error.ToString());

    public void Dispose()
    {
        _api.Dispose();
        Output.Dispose();
        _input.Dispose();
        _output.Dispose();
        _error.Dispose();
    }
}
