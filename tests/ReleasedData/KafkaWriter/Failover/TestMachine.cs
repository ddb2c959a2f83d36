using Baton.Edge.Connections;

namespace Baton.Testing;

/// <summary>The real clock and network, for the clients that the writer links from the test library.</summary>
internal static class TestMachine
{
    public static TimeProvider Time => TimeProvider.System;

    public static ITransport Transport { get; } = new TcpTransport();
}
