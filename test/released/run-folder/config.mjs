// A seedraft.config as it was bundled for a run; its hash is in run.json.
import{defineConfig,defineMachine}from"seedraft";var seedraft_config_default=defineConfig({machine:defineMachine({state:()=>({seats:3}),commands:{book:state=>--state.seats},invariants:{"no seat is sold twice":({seats})=>seats>=0}})});export{seedraft_config_default as default};
