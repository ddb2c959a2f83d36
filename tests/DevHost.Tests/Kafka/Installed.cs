namespace Baton.DevHost.Tests.Kafka;

/// <summary>Where Debian has the clients that <c>tests/kafka-clients.sh</c> installs.</summary>
internal static class Installed
{
    public const string Kcat = "/usr/bin/kcat";
    public const string Python = "/usr/bin/python3";
    public const string PythonPackage = "/usr/lib/python3/dist-packages/kafka";
}
