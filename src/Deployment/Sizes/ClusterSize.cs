using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Deployment.Azd;

namespace Baton.Deployment.Sizes;

/// <summary>What an azd environment deploys: its own settings, and for the others the defaults of its <c>BATON_SIZE</c>.</summary>
/// <param name="Nodes">Nodes, each on its own VM.</param>
/// <param name="MachineSize">The size of those VMs, such as <c>Standard_D2ads_v5</c>.</param>
/// <param name="Gateways">Gateways that always run.</param>
/// <param name="GatewayCores">The vCPUs of each.</param>
public sealed partial record ClusterSize(int Nodes, string MachineSize, int Gateways, double GatewayCores)
{
    /// <summary>The VM's series, such as <c>D</c>.</summary>
    public string MachineSeries => MachineName().Match(MachineSize).Groups["series"].Value.ToUpperInvariant();

    /// <summary>The number in the VM's name. That is its vCPUs, except in old series such as Dv2.</summary>
    public int MachineCores => int.Parse(MachineName().Match(MachineSize).Groups["cores"].ValueSpan, CultureInfo.InvariantCulture);

    /// <summary>Reads the settings.</summary>
    /// <exception cref="DeploymentException">One of them is invalid.</exception>
    public static ClusterSize Of(AzdSettings settings)
    {
        var defaults = SizeDefaults.Of(settings, "BATON_SIZE");
        var machine = settings.Or("BATON_MACHINE_SIZE", "Standard_D2ads_v5");
        if (!MachineName().IsMatch(machine))
        {
            throw new DeploymentException($"BATON_MACHINE_SIZE is {machine}. Give the name of a VM size, such as Standard_D4ads_v5.");
        }

        var cores = settings.Or("BATON_GATEWAY_CORES", "0.5");
        if (cores is not ("0.5" or "1" or "2" or "4"))
        {
            throw new DeploymentException($"BATON_GATEWAY_CORES is {cores}. Give 0.5, 1, 2 or 4.");
        }

        return new ClusterSize(Count("BATON_NODES"), machine, Count("BATON_GATEWAYS"), double.Parse(cores, CultureInfo.InvariantCulture));

        int Count(string name) =>
            int.TryParse(settings.Or(name, defaults[name]), NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0
                ? count
                : throw new DeploymentException($"{name} is {settings[name]}. Give a whole number, such as {defaults[name]}.");
    }

    [GeneratedRegex(
        @"^Standard_(?<series>[A-Z]+)(?<cores>[0-9]{1,4})([A-Z_-][A-Z0-9_-]*)?\z",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 60_000)]
    private static partial Regex MachineName();
}
