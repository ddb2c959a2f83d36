using Baton.Gateway.Tests.Kafka;
using Baton.Testing;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Skipped like a <see cref="LongFactAttribute"/>, and where Python's client is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LongPythonFactAttribute : FactAttribute
{
    public LongPythonFactAttribute()
    {
        if (!Sampled.All)
        {
            Skip = LongFactAttribute.Reason;
        }
        else if (!Path.Exists(Installed.PythonPackage))
        {
            Skip = $"{Installed.PythonPackage} is not installed.";
        }
    }
}
