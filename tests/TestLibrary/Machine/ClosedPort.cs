using Baton.TestLibrary.Programs;

namespace Baton.TestLibrary;

/// <summary>A port that refuses connections. This process holds it, so no server can get it.</summary>
internal static class ClosedPort
{
    // Not a socket that is bound and does not listen: macOS drops connections to that instead of refusing them.
    public static Uri Address { get; } = new($"http://127.0.0.1:{HeldPort.Bind()}/");
}
