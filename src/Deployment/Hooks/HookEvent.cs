namespace Baton.Deployment.Hooks;

/// <summary>The moments at which azd runs a hook. azd passes no arguments, so each has an entry point of its own.</summary>
public enum HookEvent
{
    /// <summary>Before the cluster's template is deployed.</summary>
    Preprovision,

    /// <summary>After the cluster's template is deployed.</summary>
    Postprovision,

    /// <summary>Before the first program is deployed.</summary>
    Predeploy,

    /// <summary>After the function app is deployed.</summary>
    ControlPlanePostdeploy,

    /// <summary>Before the nodes' manifests are applied.</summary>
    NodePredeploy,

    /// <summary>After the nodes' manifests are applied.</summary>
    NodePostdeploy,

    /// <summary>At the end of <c>azd up</c> and <c>azd deploy</c>.</summary>
    Postdeploy,

    /// <summary>Before <c>azd down</c> asks whether to delete anything.</summary>
    Predown,

    /// <summary>After <c>azd down</c>.</summary>
    Postdown,

    /// <summary>Before the template of the witness or of the pair's name is deployed.</summary>
    TemplatePreprovision,
}
