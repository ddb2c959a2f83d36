namespace Baton.Core.Cluster;

/// <summary>
/// What a node can read and lead, named after the release that added it. Each level includes the lower ones. A node sends its number
/// when it joins, and the cluster state keeps it, so the numbers never change. A number above the last one here is a later release's.
/// </summary>
public enum FeatureLevel
{
    /// <summary>0.1.0 and 0.2.0.</summary>
    Initial = 0,

    /// <summary>0.3.0.</summary>
    Version03 = 3,

    /// <summary>0.4.0.</summary>
    Version04 = 4,

    /// <summary>0.5.0, the first release that sends its number. Flags of the join tell the earlier ones apart.</summary>
    Version05 = 5,

    /// <summary>0.6.0.</summary>
    Version06 = 6,

    /// <summary>0.7.0.</summary>
    Version07 = 7,

    /// <summary>0.8.0.</summary>
    Version08 = 8,

    /// <summary>0.9.0.</summary>
    Version09 = 9,

    /// <summary>0.10.0.</summary>
    Version10 = 10,

    /// <summary>0.11.0.</summary>
    Version11 = 11,
}
